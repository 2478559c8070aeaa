import AviaryJute
import AviaryRecords
import Configuration

extension Replica {
    /// "?aviary?" after `srvr` asks for the diagnosis.
    ///
    /// Other servers ignore these bytes.
    private static let diagnosisMark: Int64 = 0x3F61_7669_6172_793F

    /// Answers a word, and closes the connection after the last slice.
    ///
    /// `mask`: the number after the word, which `stmk` has.
    func answer(_ word: FourLetterWords.Word, mask: Int64?, _ connection: Connection) {
        let piece = listing(for: word) ?? text(for: word, mask: mask).map(TextPiece.text)
        let text = piece.map { LongText($0, sliceSize: settings.shares.sliceSize) }
        let bytes = text?.next() ?? []
        accounting.answered(word, size: bytes.count, place: output.connections.count, now)
        connection.output.writeBytes(bytes)
        if text != nil { statistics.packetsSent += 1 }
        output.mark(connection)
        guard let text, !text.isComplete else { return close(connection) }
        connection.report = (word, text)
        pause(connection)
        emit(.awaitRoom(connection.id))
    }

    /// Returns the answer to a word that lists things; nil for other words, and for a refusal.
    private func listing(for word: FourLetterWords.Word) -> TextPiece? {
        guard isServing, settings.fourLetterWords.contains(word) else { return nil }
        return switch word {
        case .stat: report.statText
        case .cons: report.connectionLines(withDetails: true)
        case .dump: report.dumpText
        case .wchc: report.watchesByConnectionText
        case .wchp: report.watchesByPathText
        default: nil
        }
    }

    private func text(for word: FourLetterWords.Word, mask: Int64?) -> String? {
        let isAlwaysThere = word == .isro && settings.keys.readOnlyModeEnabled
        guard isAlwaysThere || settings.fourLetterWords.contains(word) else {
            return "\(word.name) is not executed because it is not in the whitelist.\n"
        }
        switch word {
        case .srvr where mask == Replica.diagnosisMark: return diagnosisText
        case .ruok: return "imok"
        case .envi: return report.environmentText
        case .isro: return isServing ? isReadOnly ? "ro" : "rw" : "null"
        // The trace mask is stored and returned, but has no effect.
        case .gtmk: return String(statistics.traceMask)
        case .stmk:
            guard let mask else { return nil }
            statistics.traceMask = mask
            return String(mask)
        default: break
        }
        guard isServing else {
            let hasMode = (word == .srvr || word == .stat) && isForming
            return "This ZooKeeper instance is not currently serving requests\n"
                + (hasMode ? "Mode: forming\n" : "")
        }
        switch word {
        case .srvr: return report.serverText
        case .conf: return report.configurationText
        case .mntr: return report.monitorText
        case .dirs:
            let sizes = disk.sizes()
            return "datadir_size: \(sizes.data)\nlogdir_size: \(sizes.log)\n"
        case .hash:
            return comparableDigests.map { "\($0.zxid.hex): \(Int64(bitPattern: $0.digest))\n" }
                .joined()
        case .wchs: return report.watchSummaryText
        case .crst:
            for connection in clients.unordered { connection.statistics.reset() }
            return "Connection stats reset.\n"
        case .srst:
            resetStatistics()
            return "Server stats reset.\n"
        case .ruok, .envi, .isro, .gtmk, .stmk, .stat, .cons, .dump, .wchc, .wchp: return nil
        }
    }
}
