import AviaryGSSAPI
import Dispatch

/// MIT's Kerberos library, which the first login loads.
///
/// Its calls read files and wait for the KDC, so none belongs on an event loop.
package enum KerberosLibrary {
    /// The output of a successful call.
    struct Output {
        var bytes: [UInt8]
        var continues: Bool
        var seconds: UInt32

        var text: String { String(decoding: bytes, as: UTF8.self) }
    }

    private static let loaded: Result<Void, KerberosFailure> = {
        #if os(Linux)
            do throws(KerberosFailure) {
                try unsafe take(aviary_gss_load())
                return .success(())
            } catch {
                return .failure(
                    KerberosFailure(
                        "Kerberos needs MIT's library: install the package libgssapi-krb5-2 "
                            + "(Debian, Ubuntu) or krb5-libs (RHEL, Fedora). \(error)"))
            }
        #else
            return .failure(KerberosFailure("Kerberos works only on Linux"))
        #endif
    }()

    /// Loads the library, if that has not happened yet.
    package static func load() throws(KerberosFailure) { try loaded.get() }

    /// Returns the realm of a host by krb5.conf, or else the default realm; nil if there is none.
    package static func realm(of host: String = "") throws(KerberosFailure) -> String? {
        try load()
        do {
            let realm = try unsafe take(aviary_gss_realm(host)).text
            return realm.isEmpty ? nil : realm
        } catch {
            throw error.about("krb5.conf cannot be used")
        }
    }

    /// Returns the output of a call, or throws its error.
    @discardableResult
    static func take(_ result: aviary_gss_result) throws(KerberosFailure) -> Output {
        defer { unsafe aviary_gss_free(result) }
        let output = unsafe Output(
            bytes: Array(UnsafeBufferPointer(start: result.bytes, count: result.count)),
            continues: result.continues, seconds: result.seconds)
        guard unsafe result.failed else { return output }
        throw unsafe KerberosFailure(library: output.text, code: result.code)
    }
}

/// A background thread that makes calls of the library, one after the other.
struct KerberosQueue: Sendable {
    /// Releases handles, whose last reference can end on an event loop.
    static let cleanup = KerberosQueue()

    private let queue = DispatchQueue(label: "kerberos")

    func run(_ body: @escaping @Sendable () -> Void) {
        queue.async {
            guard aviary_gss_enter() else { return }
            body()
            aviary_gss_leave()
        }
    }
}
