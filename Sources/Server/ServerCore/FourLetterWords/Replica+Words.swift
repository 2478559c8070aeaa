import AviaryJute
import AviaryRecords
import Configuration

extension Replica {
    /// "?aviary?" after `srvr` asks for the diagnosis.
    ///
    /// Other servers ignore these bytes.
    private static let diagnosisMark: Int64 = 0x3F61_7669_6172_793F

    /// Returns the whole answer to a word; nil is no answer.
    ///
    /// `mask`: the number after the word, which `stmk` has.
    func answer(_ word: FourLetterWords.Word, mask: Int64?) -> String? {
        let text = text(for: word, mask: mask)
        // The caller adds the connection to the pending output next.
        accounting.answered(
            word, size: text?.utf8.count ?? 0, place: output.connections.count, now)
        return text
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
            return "This ZooKeeper instance is not currently serving requests\n"
        }
        switch word {
        case .srvr: return report.serverText(withClients: false)
        case .stat: return report.serverText(withClients: true)
        case .cons: return report.connectionLines(withDetails: true) + "\n"
        case .conf: return report.configurationText
        case .mntr: return report.monitorText
        case .dump: return report.dumpText
        case .dirs:
            let sizes = disk.sizes()
            return "datadir_size: \(sizes.data)\nlogdir_size: \(sizes.log)\n"
        case .hash:
            return comparableDigests.map { "\($0.zxid.hex): \(Int64(bitPattern: $0.digest))\n" }
                .joined()
        case .wchs: return report.watchSummaryText
        case .wchc: return report.watchesByConnectionText
        case .wchp: return report.watchesByPathText
        case .crst:
            for connection in clients.unordered { connection.statistics.reset() }
            return "Connection stats reset.\n"
        case .srst:
            resetStatistics()
            return "Server stats reset.\n"
        case .ruok, .envi, .isro, .gtmk, .stmk: return nil
        }
    }
}
