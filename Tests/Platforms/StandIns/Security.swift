// swift-format-ignore-file
// NIOSSL imports this framework.

