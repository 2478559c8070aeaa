// swift-format-ignore-file
// The part of Dispatch that Aviary and SwiftNIO name.

@_exported import Darwin
public struct DispatchQoS: Sendable { public static let userInitiated = Self(), utility = Self(), background = Self(), userInteractive = Self(), `default` = Self(), unspecified = Self() }
public enum DispatchTimeInterval: Sendable { case seconds(Int), milliseconds(Int), microseconds(Int), nanoseconds(Int), never }
public struct DispatchTime: Sendable { public static func now() -> Self { Self() }; public static let distantFuture = Self(); public var uptimeNanoseconds: UInt64 { 0 } }
public func + (a: DispatchTime, b: DispatchTimeInterval) -> DispatchTime { a }
public func + (a: DispatchTime, b: Double) -> DispatchTime { a }
public enum DispatchTimeoutResult: Sendable { case success, timedOut }
public struct DispatchData: Sendable {}
public final class DispatchSpecificKey<T>: Sendable { public init() {} }
public class DispatchWorkItem {}
public class DispatchGroup: @unchecked Sendable { public init() {}; public func enter() {}; public func leave() {}; public func wait() {}; public func wait(timeout: DispatchTime) -> DispatchTimeoutResult { .success } }
public class DispatchQueue: @unchecked Sendable {
    public struct Attributes: OptionSet, Sendable { public let rawValue: UInt64; public init(rawValue: UInt64) { self.rawValue = rawValue }; public static let concurrent = Self(rawValue: 1) }
    public init(label: String, qos: DispatchQoS = .unspecified, attributes: Attributes = [], target: DispatchQueue? = nil) {}
    public class func global() -> DispatchQueue {}
    @preconcurrency public class func concurrentPerform(iterations: Int, execute: @Sendable (Int) -> Void) {}
    public class func getSpecific<T>(key: DispatchSpecificKey<T>) -> T? { nil }
    public func setSpecific<T>(key: DispatchSpecificKey<T>, value: T?) {}
    @preconcurrency public func async(group: DispatchGroup? = nil, execute: @escaping @Sendable () -> Void) {}
    @preconcurrency public func asyncAfter(deadline: DispatchTime, execute: @escaping @Sendable () -> Void) {}
    public func sync<T>(execute: () throws -> T) rethrows -> T {}
}
public class DispatchSemaphore: @unchecked Sendable { public init(value: Int) {}; public func wait() {}; public func wait(timeout: DispatchTime) -> DispatchTimeoutResult { .success }; @discardableResult public func signal() -> Int { 0 } }
public protocol DispatchSourceProtocol: AnyObject {}
extension DispatchSourceProtocol { public func setEventHandler(handler: (() -> Void)?) {}; public func setCancelHandler(handler: (() -> Void)?) {}; public func resume() {}; public func setRegistrationHandler(handler: (() -> Void)?) {}; public func activate() {}; public func cancel() {} }
public protocol DispatchSourceSignal: DispatchSourceProtocol, Sendable {}
public protocol DispatchSourceRead: DispatchSourceProtocol, Sendable {}
public protocol DispatchSourceTimer: DispatchSourceProtocol, Sendable {}
extension DispatchSourceTimer { public func schedule(deadline: DispatchTime, repeating: DispatchTimeInterval = .never, leeway: DispatchTimeInterval = .never) {} }
public class DispatchSource {
    public class func makeSignalSource(signal: Int32, queue: DispatchQueue? = nil) -> any DispatchSourceSignal {}
    public class func makeReadSource(fileDescriptor: Int32, queue: DispatchQueue? = nil) -> any DispatchSourceRead {}
    public class func makeTimerSource(queue: DispatchQueue? = nil) -> any DispatchSourceTimer {}
}
