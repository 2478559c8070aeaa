import Certificates
import Configuration
import NIOCore
import NIOSSL

/// The TLS of one client: its handshake on a `HandshakeThread`, and all later work beside the socket.
///
/// The engine belongs to that thread until the handshake has ended. The class is confined to the event
/// loop of the socket.
final class ClientEncryption {
    /// News from the handshake thread.
    private struct Report: Sendable {
        let ciphertext: ByteBuffer?
        let state: TLSEngine.State
        let certificate: ClientCertificate?
        /// Whether the thread has handled the last bytes; false if a certificate check has ended.
        let endsStep: Bool
    }

    private let engine: TLSEngine
    private let engineLoop: MovingLoop
    private let thread: HandshakeThread
    private let refusal = CertificateRefusal()
    private unowned let handler: ClientHandler
    private var report: @Sendable (Report) -> Void = { _ in }
    /// The number of the first step in the queue of the thread; nil after that step.
    private var firstStep: Int?
    /// Bytes that came while the thread was busy with earlier ones.
    private(set) var backlog: ByteBuffer?
    /// Whether the thread has bytes that it has not handled yet.
    private var isBusy = true
    private var isAgreed = false
    private var isEnded = false

    /// Whether requests may still come of the bytes so far.
    ///
    /// In TLS 1.3 they follow the client's certificate at once, and wait in the engine for its check.
    var holdsInput: Bool { isBusy || !isAgreed && refusal.hasCheckBegun }

    /// Begins a handshake with the first bytes of a client.
    init(
        _ context: TLSContext, _ hello: ByteBuffer, of handler: ClientHandler,
        _ channel: any Channel,
        on thread: HandshakeThread, _ gate: LoopGate
    ) {
        self.handler = handler
        self.thread = thread
        engineLoop = MovingLoop(from: thread.loop, to: channel.eventLoop)
        engine = TLSEngine(on: engineLoop)
        report = gate.passing(to: channel.eventLoop) { [weak self] in self?.received($0) }
        let address = channel.remoteAddress
        firstStep = thread.begin { [engine, refusal, report] in
            let settings = context.settings
            // A client may connect from every host, unless the settings say otherwise.
            let isVerified = settings.verifiesHost && settings.verifiesClientHost ?? false
            engine.start(
                context.accepting(
                    from: address, isVerified ? [] : nil, looksUp: settings.looksUpHosts ?? false,
                    refusal))
            ClientEncryption.step(engine, hello, report)
        }
    }

    // MARK: On the handshake thread

    private static func step(
        _ engine: TLSEngine, _ bytes: ByteBuffer?, _ report: @escaping @Sendable (Report) -> Void
    ) {
        engine.changed = nil
        if let bytes { engine.receive(bytes) }
        var certificate: ClientCertificate?
        if case .shakingHands = engine.state {
            // A certificate check continues the handshake later, without new bytes.
            engine.changed = {
                engine.changed = nil
                report(
                    Report(ciphertext: nil, state: .shakingHands, certificate: nil, endsStep: false)
                )
            }
        } else {
            certificate = engine.pipeline.clientCertificate
        }
        report(
            Report(
                ciphertext: engine.ciphertext.take(), state: engine.state, certificate: certificate,
                endsStep: true))
    }

    // MARK: Beside the socket

    /// Gives the thread its next step, unless it has one.
    ///
    /// The engine moves only at the end of a step. So no step is under way when it moves.
    private func goOn() {
        guard !isBusy, !isEnded else { return }
        isBusy = true
        thread.loop.execute { [engine, report, bytes = backlog.take()] in
            ClientEncryption.step(engine, bytes, report)
        }
    }

    private func received(_ report: Report) {
        guard !isEnded else { return }
        guard report.endsStep else { return goOn() }
        isBusy = false
        if firstStep.take() != nil { handler.report(.handshakeWaits(false)) }
        if let bytes = report.ciphertext { handler.sendRecords(bytes) }
        guard !isEnded else { return }
        switch report.state {
        case .shakingHands: if backlog != nil { goOn() }
        case .failed(let error):
            return handler.handshakeFailed(refusal.reason ?? HandshakeError.reason(of: error))
        case .open, .ended:
            isAgreed = true
            engineLoop.move()
            handler.report(.secured(certificate: report.certificate))
            receive(backlog.take())
        }
        if !isEnded { handler.readOn() }
    }

    /// Handles bytes from the socket.
    func receive(_ bytes: ByteBuffer?) {
        guard !isEnded else { return }
        guard isAgreed else {
            if let bytes { backlog.setOrWriteImmutableBuffer(bytes) }
            return goOn()
        }
        if let bytes { engine.receive(bytes) }
        let handler = handler, state = engine.state
        if let bytes = engine.ciphertext.take() { handler.sendRecords(bytes) }
        if let bytes = engine.plaintext.take(), !isEnded { handler.pass(bytes) }
        switch state {
        case .shakingHands, .open: break
        case .ended: handler.inputEnded()
        case .failed: handler.giveUp()
        }
    }

    /// Returns the records for a reply; nil if the connection is broken.
    func encrypt(_ bytes: ByteBuffer) -> ByteBuffer? {
        guard isAgreed, !isEnded else { return nil }
        engine.pipeline.syncOperations.writeAndFlush(NIOAny(bytes), promise: nil)
        return engine.ciphertext.take()
    }

    /// Returns the closing message; nil during the handshake.
    func closingRecord() -> ByteBuffer? {
        guard isAgreed, !isEnded else { return nil }
        engine.pipeline.syncOperations.close(mode: .output, promise: nil)
        return engine.ciphertext.take()
    }

    /// Gives up a handshake that the thread has not begun; returns false if it has.
    func cancel() -> Bool {
        if !isEnded, let firstStep, thread.cancel(firstStep) { isEnded = true }
        return isEnded
    }

    /// Frees the engine, because the socket is closed.
    func end() {
        guard !cancel() else { return }
        isEnded = true
        if isAgreed { return engine.end() }
        thread.loop.execute { [engine] in engine.end() }
    }
}
