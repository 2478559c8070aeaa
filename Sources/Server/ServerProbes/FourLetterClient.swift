import Certificates
import NIOCore
import NIOPosix
import NIOSSL
import SystemCalls

/// Asks servers with four letter words, as monitoring tools do.
///
/// It asks all servers at the same time, so that a frozen server does not delay the other answers.
package enum FourLetterClient {
    /// A four letter word for a server.
    package struct Question {
        var word: String
        var place: ProbeAddress

        package init(word: String, host: String, port: Int) {
            self.init(word, at: ProbeAddress(host: host, port: port))
        }

        package init(_ word: String, at place: ProbeAddress) {
            (self.word, self.place) = (word, place)
        }
    }

    static let answerSizeMax = 1 << 22
    /// The further milliseconds that a question with TLS may take.
    private static let handshakeAllowance = 1000

    /// Returns the answer to each question; nil if there is none within `milliseconds`.
    package static func ask(_ questions: [Question], milliseconds: Int = 1000) -> [String?] {
        var secure: [Int: EventLoopFuture<String>] = [:]
        var plain: [Int] = []
        for (index, question) in questions.enumerated() {
            // With unreadable certificates there is no answer: the question never goes without TLS.
            do {
                guard var settings = try question.place.security.configuration() else {
                    plain.append(index)
                    continue
                }
                settings.acceptKeysOfJava()
                var fetch = WordFetch(
                    question.word, question.place, try NIOSSLContext(configuration: settings))
                fetch.timeout = .milliseconds(Int64(milliseconds + handshakeAllowance))
                secure[index] = fetch.send(on: MultiThreadedEventLoopGroup.singleton.next())
            } catch { continue }
        }
        var answers = [String?](repeating: nil, count: questions.count)
        for (index, answer) in zip(plain, askPlainly(plain.map { questions[$0] }, milliseconds)) {
            answers[index] = answer
        }
        for (index, answer) in secure { answers[index] = try? answer.wait() }
        return answers
    }

    /// Asks without TLS, and so without a further thread.
    private static func askPlainly(_ questions: [Question], _ milliseconds: Int) -> [String?] {
        var known: [String: [NetworkAddress]] = [:]
        var asked = questions.map { question in
            let place = question.place.text
            let addresses =
                known[place] ?? NetworkAddress.resolve(question.place.host, question.place.port)
            known[place] = addresses
            return Conversation(word: question.word, addresses: addresses)
        }
        for index in asked.indices { asked[index].dialNext() }
        let end = MonotonicClock.seconds() + Double(milliseconds) / 1000
        while true {
            let open = asked.indices.filter { asked[$0].descriptor >= 0 }
            let left = end - MonotonicClock.seconds()
            guard !open.isEmpty, left > 0 else { break }
            let ready = Descriptor.wait(
                toRead: open.filter { asked[$0].isConnected }.map { asked[$0].descriptor },
                toWrite: open.filter { !asked[$0].isConnected }.map { asked[$0].descriptor },
                seconds: left)
            guard !ready.isEmpty else { break }
            for index in open.filter({ ready.contains(asked[$0].descriptor) }) {
                asked[index].advance()
            }
        }
        for index in asked.indices { asked[index].hangUp() }
        return asked.map(\.answer)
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

    /// The state of one question: first the addresses that are left to try, then the answer so far.
    private struct Conversation {
        let word: String
        var addresses: [NetworkAddress]
        var descriptor: CInt = -1
        var isConnected = false
        var received: [UInt8] = []
        var answer: String?

        init(word: String, addresses: [NetworkAddress]) {
            self.word = word
            self.addresses = Array(addresses.reversed())
        }

        /// Begins to connect to the next address, if any is left.
        mutating func dialNext() {
            hangUp()
            while let address = addresses.popLast() {
                descriptor = (try? StreamSocket.beginConnect(to: address)) ?? -1
                if descriptor >= 0 { return }
            }
        }

        mutating func advance() {
            if isConnected {
                receive()
            } else if StreamSocket.failure(of: descriptor) == nil {
                isConnected = true
                if !StreamSocket.sendAll(Array(word.utf8), to: descriptor, seconds: 0) { hangUp() }
            } else {
                dialNext()
            }
        }

        private mutating func receive() {
            do {
                let bytes = try Descriptor.read(descriptor, count: 16384)
                if bytes.isEmpty { answer = String(decoding: received, as: UTF8.self) }
                guard !bytes.isEmpty, received.count < FourLetterClient.answerSizeMax else {
                    return hangUp()
                }
                received += bytes
            } catch {
                if error != .wouldBlock { hangUp() }
            }
        }

        mutating func hangUp() {
            Descriptor.close(descriptor)
            descriptor = -1
            isConnected = false
        }
    }
}
