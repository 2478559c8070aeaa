package import Certificates
import Configuration
package import Formats
import NIOCore
import NIOHTTP1
import NIOPosix
package import NIOSSL
import SystemCalls

/// Asks servers for a command, and blocks until they have answered.
///
/// It asks all servers at the same time, so that a frozen server does not delay the other answers.
package enum Probe {
    /// One thread, because the shared group has one for each core, and health checks run often.
    private static let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
    /// The further time that a question with TLS may take.
    private static let handshakeAllowance = TimeAmount.seconds(1)

    /// Returns the answers of each server to these four letter words.
    package static func ask(
        _ words: [String], _ places: [ProbeAddress], milliseconds: Int = 1000
    ) -> [[Result<String, ProbeFailure>]] {
        each(words, places, milliseconds) { $1.ask($0, on: loop) }
    }

    /// Returns the responses of each server to a GET of these paths.
    ///
    /// `authentication` is `user:password`. Send it only to servers that are known to be the right ones.
    package static func get(
        _ paths: [String], _ places: [ProbeAddress], authentication: String? = nil,
        milliseconds: Int = 1000
    ) -> [[Result<HTTPFetch.Response, ProbeFailure>]] {
        each(paths, places, milliseconds) { path, dial in
            var fetch = HTTPFetch(dial, path: path)
            fetch.authorization = authentication.map { "digest \($0)" }
            // At a loopback address, a server refuses names that it does not know as its own.
            if dial.addresses?.compactMap(\.ipAddress).contains(where: HostName.isLoopback) == true
            {
                fetch.headers.add(name: "Host", value: "localhost:\(dial.port)")
            }
            return fetch.send(on: loop)
        }
    }

    /// Returns the answer of each AdminServer to a command; nil without one.
    package static func command(
        _ command: String, _ places: [ProbeAddress], authentication: String? = nil
    ) -> [JSONValue?] {
        get(["/commands/" + command], places, authentication: authentication).map {
            try? JSONValue(parsing: $0[0].get().text)
        }
    }

    /// Returns the response to any request.
    package static func send(_ fetch: HTTPFetch) -> Result<HTTPFetch.Response, ProbeFailure> {
        result(fetch.send(on: loop))
    }

    /// Returns whether each server answers the beginning of a TLS handshake.
    package static func speaksTLS(_ places: [ProbeAddress], milliseconds: Int = 1000) -> [Bool] {
        each([()], places.map { $0.with(.plain) }, milliseconds) { $1.speaksTLS(on: loop) }
            .map { $0[0] == .success(true) }
    }

    /// Returns the answer of each server to `srvr`, and finds out whether a silent one wants TLS.
    package static func examine(
        _ places: [ProbeAddress], milliseconds: Int = 1000
    ) -> [Result<String, ProbeFailure>] {
        var answers = ask(["srvr"], places, milliseconds: milliseconds).map { $0[0] }
        let silent = places.indices.filter {
            answers[$0].failure?.kind == .silent
                && (try? places[$0].security.configuration()) == nil
        }
        for (index, isTLS) in zip(silent, speaksTLS(silent.map { places[$0] })) where isTLS {
            // The port may accept both, and the server may only have been slow.
            answers[index] = .failure(.needsTLS)
            let again = ask(["srvr\n"], [places[index]], milliseconds: milliseconds)[0][0]
            if (try? again.get().first?.isLetter) == true { answers[index] = again }
        }
        return answers
    }

    /// Returns the certificate that each server shows, whether it is valid or not.
    package static func certificates(
        at places: [ProbeAddress], as client: TLSConfiguration
    ) throws -> [CertificateFacts?] {
        let context = try NIOSSLContext(configuration: client)
        return each([()], places.map { $0.with(.plain) }, 3000) { _, dial in
            let shown = loop.makePromise(of: CertificateFacts?.self)
            var dial = dial
            dial.secure = { _, _ in
                try NIOSSLClientHandler(context: context, serverHostname: nil) { chain, verdict in
                    shown.succeed(chain.first.map { CertificateFacts($0) })
                    verdict.succeed(NIOSSLVerificationResult.certificateVerified)
                }
            }
            // A handshake that breaks off would be a warning in the server's log.
            return dial.ask("ruok", on: loop).recover { _ in "" }.flatMap { _ in
                shown.succeed(nil)
                return shown.futureResult
            }
        }.map { try? $0[0].get() }
    }

    private static func each<Question, Answer: Sendable>(
        _ questions: [Question], _ places: [ProbeAddress], _ milliseconds: Int,
        _ send: (Question, Dial) -> EventLoopFuture<Answer>
    ) -> [[Result<Answer, ProbeFailure>]] {
        // All name lookups come first, so that they count as no server's delay.
        let dials = places.map { place in Result { try dial(place, milliseconds) } }
        return dials.map { dial in
            questions.map { question -> EventLoopFuture<Answer> in
                do { return send(question, try dial.get()) } catch {
                    // With unreadable certificates, the question never goes without TLS.
                    let text = "aviary cannot read its own TLS settings: \(error)"
                    return loop.makeFailedFuture(ProbeFailure(.refused, text))
                }
            }
        }.map { $0.map(result) }
    }

    private static func result<Answer: Sendable>(
        _ answer: EventLoopFuture<Answer>
    ) -> Result<Answer, ProbeFailure> {
        Result { try answer.wait() }.mapError { ProbeFailure($0) }
    }

    private static func dial(_ place: ProbeAddress, _ milliseconds: Int) throws -> Dial {
        var dial = Dial(host: place.host, port: place.port, milliseconds: milliseconds)
        dial.addresses = ResolvedHost(lookingUp: KnownAddresses[place.host] ?? place.host).addresses
        guard var settings = try place.security.configuration() else { return dial }
        settings.acceptKeysOfJava()
        dial.useTLS(
            try NIOSSLContext(configuration: settings),
            name: place.security.serverNames()[place.host])
        dial.timeout += handshakeAllowance
        return dial
    }

    /// Returns the addresses of a host name as people write them; nil if the name has none.
    package static func names(of host: String) -> [String]? {
        let texts = NetworkAddress.resolve(host, 1).map { address -> String in
            let bytes = address.host
            guard address.isIPv6 else { return bytes.map(String.init).joined(separator: ".") }
            return bytes.dropLast().allSatisfy { $0 == 0 } && bytes.last == 1 ? "::1" : "IPv6"
        }
        return texts.isEmpty ? nil : texts
    }
}
