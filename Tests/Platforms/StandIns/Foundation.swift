// swift-format-ignore-file
// The part of Foundation that the declarations of our dependencies name.

@_exported import Darwin
@_exported import Dispatch

public protocol LocalizedError: Error {}
public struct Data: Sendable, Hashable {}
public struct Date: Sendable, Hashable { public init(timeIntervalSince1970: Double) {} }
public struct URL: Sendable, Hashable {}
