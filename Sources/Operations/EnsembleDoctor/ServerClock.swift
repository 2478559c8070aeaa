// The clock of a server that this machine can reach only as a client.

internal import AviaryClient
internal import AviaryRecords
internal import ServerHosts
internal import ServerProbes
import SystemCalls

/// Reads a server's clock from its answers.
///
/// The answer to `cons` contains the time when a session was opened, in milliseconds. It also shows
/// the ids of other sessions, so few servers allow it. The other servers are asked over HTTP: their
/// answers contain the date, in seconds.
enum ServerClock {
    static func ask(_ server: ProbeAddress, adminPort: Int?) async -> ClockFact? {
        if let fact = await askForSession(server) { return fact }
        guard let adminPort else { return nil }
        let place = ProbeAddress(host: server.host, port: adminPort)
        let asked = WallClock.seconds()
        let response = try? Probe.get(["/commands/ruok"], [place])[0][0].get()
        guard let date = response?.headers.first(name: "Date").flatMap(date) else { return nil }
        var fact = ClockFact(date + 0.5, from: asked, to: WallClock.seconds())
        fact.doubt += 0.5
        return fact
    }

    /// Returns the time in a `Date` header, such as `Sun, 06 Nov 1994 08:49:37 GMT`.
    static func date(in header: String) -> Double? {
        let words = header.split { " :,".contains($0) }
        let months = "JanFebMarAprMayJunJulAugSepOctNovDec"
        guard words.count == 8, words[7] == "GMT", words[2].count == 3,
            let month = months.firstRange(of: words[2]), let day = Int(words[1]),
            let year = Int(words[3]), let hour = Int(words[4]), let minute = Int(words[5]),
            let second = Int(words[6]), (1970...9999).contains(year), (1...31).contains(day),
            (0...23).contains(hour), (0...59).contains(minute), (0...60).contains(second)
        else { return nil }
        // Years begin in March here, so that a leap day is the last day of a year.
        let number = months.distance(from: months.startIndex, to: month.lowerBound) / 3
        let march = (number + 10) % 12
        let years = number < 2 ? year - 1 : year
        let days = years * 365 + years / 4 - years / 100 + years / 400 + (march * 153 + 2) / 5 + day
        return Double(((days - 719_469) * 24 + hour) * 60 + minute) * 60 + Double(second)
    }

    private static func askForSession(_ server: ProbeAddress) async -> ClockFact? {
        let place = ServerAddress(host: server.host, port: server.port)
        guard let client = try? server.security.client(ConnectString(servers: [place]))
        else { return nil }
        let asked = WallClock.seconds()
        var fact: ClockFact?
        do {
            try await client.waitUntilConnected(patience: .seconds(3))
            let answered = WallClock.seconds()
            // After this answer the client knows the session, and the server lists it.
            try await client.sync("/")
            let session = client.current.session
            fact = ProbeAddress.ask("cons", [server])[0]
                .flatMap { opened(session, in: $0) }
                .map { ClockFact($0, from: asked, to: answered) }
        } catch {
            // The clock stays unknown.
        }
        await client.close()
        return fact
    }

    /// Returns the time when a session was opened, in seconds, from the answer to `cons`.
    static func opened(_ session: SessionID, in answer: String) -> Double? {
        let number = String(UInt64(bitPattern: session.rawValue), radix: 16)
        for line in answer.split(separator: "\n") {
            let fields = line.split { ",()".contains($0) }
            guard fields.contains("sid=0x\(number)"),
                let time = fields.first(where: { $0.hasPrefix("est=") })
            else { continue }
            return Double(time.dropFirst(4)).map { $0 / 1000 }
        }
        return nil
    }
}
