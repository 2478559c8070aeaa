package import AviaryRecords
import Synchronization

/// Checks the logins at one service, on a thread of its own.
///
/// It needs only the keytab, and never asks the KDC. It reads the keytab for each login, so a new key
/// needs no restart.
package final class KerberosAcceptor: Sendable {
    /// The most bytes that wait for the thread: about 20,000 usual tickets, with their logins.
    private static let waitingMax = 32 << 20

    private let principal: String
    private let keytab: String
    private let replayCache: String
    private let queue = KerberosQueue()
    private let waiting = Atomic(0)

    /// Creates an acceptor, or throws if the keytab has no key of the principal.
    ///
    /// The first login creates the file `replayCache`, by which no token counts twice.
    package init(principal: String, keytab: String, replayCache: String) throws(KerberosFailure) {
        _ = try Credential(accepting: principal, keytab: keytab, replayCache: nil)
        self.principal = principal
        self.keytab = keytab
        self.replayCache = replayCache
    }

    /// One login, on the side of the service.
    package final class Exchange: @unchecked Sendable {
        // Sendable because only the acceptor's thread uses the variables.

        private enum Expected { case ticket, acknowledgement, choice, nothing }

        private let acceptor: KerberosAcceptor
        private let context = SecurityContext()
        private var expected = Expected.ticket

        /// Creates a login that waits for its first token.
        package init(_ acceptor: KerberosAcceptor) { self.acceptor = acceptor }

        /// Checks the next token, and calls `done` on any thread.
        package func check(_ token: [UInt8], _ done: @escaping @Sendable (KerberosStep) -> Void) {
            guard token.count <= KerberosStep.tokenSizeMax else {
                return done(.failed("the token has \(token.count) bytes, which is too long"))
            }
            let size = token.count + 1024
            guard acceptor.waiting.add(size, ordering: .relaxed).newValue <= waitingMax else {
                acceptor.waiting.subtract(size, ordering: .relaxed)
                return done(.unavailable("too many Kerberos logins are waiting"))
            }
            acceptor.queue.run { [self] in
                acceptor.waiting.subtract(size, ordering: .relaxed)
                do throws(KerberosFailure) { done(try step(token)) } catch { done(error.step) }
            }
        }

        private func step(_ token: [UInt8]) throws(KerberosFailure) -> KerberosStep {
            let present = expected
            expected = .nothing
            switch present {
            case .ticket:
                let keys = try Credential(
                    accepting: acceptor.principal, keytab: acceptor.keytab,
                    replayCache: acceptor.replayCache)
                let proof = try accept(token, keys)
                guard !proof.continues else { return .failed("the token is no Kerberos ticket") }
                // Java's clients do not ask the service to prove itself.
                guard !proof.bytes.isEmpty else { return try offer() }
                expected = .acknowledgement
                return .send(proof.bytes)
            case .acknowledgement where token.isEmpty: return try offer()
            case .choice:
                try context.checkLayers(token)
                return .proved(try context.initiator())
            case .acknowledgement, .nothing: return .failed("the steps are in the wrong order")
            }
        }

        /// Checks a ticket with the key of its version, or else with the newest key, as Java does.
        ///
        /// A keytab that `ktutil` has made from a password often has another number than the KDC.
        private func accept(_ token: [UInt8], _ keys: Credential) throws(KerberosFailure)
            -> KerberosLibrary.Output
        {
            let first: KerberosFailure
            do { return try context.accept(keys, token) } catch { first = error }
            guard first.isAboutKey, let other = TicketKeyVersion.cleared(in: token) else {
                throw first
            }
            do { return try context.accept(keys, other) } catch {
                throw error.isAboutKey ? first : error
            }
        }

        /// Offers no security layer, and the size that Apache ZooKeeper names.
        private func offer() throws(KerberosFailure) -> KerberosStep {
            let token = try context.wrap([SecurityContext.noLayer, 1, 0, 0])
            expected = .choice
            return .send(token)
        }
    }
}
