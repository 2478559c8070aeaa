// swift-format-ignore-file
// SwiftNIO and ArgumentParser import this module.

@_exported import Darwin
public struct os_unfair_lock {}
