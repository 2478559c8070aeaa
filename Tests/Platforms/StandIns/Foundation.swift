// swift-format-ignore-file
// The part of Foundation that we and the declarations of our dependencies name.

@_exported import Darwin
@_exported import Dispatch

public protocol LocalizedError: Error {}
public struct Data: Sendable, Hashable, RandomAccessCollection {
    public init(_ bytes: some Sequence<UInt8>) {}
    public init?(base64Encoded: String) {}
    public var startIndex: Int {}
    public var endIndex: Int {}
    public subscript(index: Int) -> UInt8 {}
    public func base64EncodedString() -> String {}
}
open class JSONEncoder {
    public enum OutputFormatting { case prettyPrinted, sortedKeys, withoutEscapingSlashes }
    public var outputFormatting: [OutputFormatting] = []
    public init() {}
    public func encode(_ value: some Encodable) throws -> Data {}
}
open class JSONDecoder {
    public init() {}
    public func decode<T: Decodable>(_ type: T.Type, from data: Data) throws -> T {}
}
public struct Date: Sendable, Hashable { public init(timeIntervalSince1970: Double) {} }
public struct URL: Sendable, Hashable {}
