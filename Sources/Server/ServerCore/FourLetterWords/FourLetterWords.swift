import AviaryJute
import AviaryRecords

/// The four letter words that monitors send to the client port in place of a handshake.
package enum FourLetterWords {
    /// A known word.
    ///
    /// The raw value is its four letters read as an `int`: no valid frame has such a length.
    enum Word: Int32, CaseIterable {
        case conf = 0x636f_6e66
        case cons = 0x636f_6e73
        case crst = 0x6372_7374
        case dirs = 0x6469_7273
        case dump = 0x6475_6d70
        case envi = 0x656e_7669
        case gtmk = 0x6774_6d6b
        case hash = 0x6861_7368
        case isro = 0x6973_726f
        case mntr = 0x6d6e_7472
        case ruok = 0x7275_6f6b
        case srst = 0x7372_7374
        case srvr = 0x7372_7672
        case stat = 0x7374_6174
        case stmk = 0x7374_6d6b
        case wchc = 0x7763_6863
        case wchp = 0x7763_6870
        case wchs = 0x7763_6873

        /// The word as text.
        var name: String { String(describing: self) }
    }

    /// The set of words that are answered.
    package struct Whitelist: Equatable, Sendable {
        private let names: Set<String>
        private let hasAll: Bool

        /// Creates a set from words separated by commas; `*` is all words.
        ///
        /// `srvr` is always in the set.
        package init(_ list: String) {
            let words = list.split(separator: ",").map {
                String($0.drop { $0 == " " }.prefix { $0 != " " })
            }
            self.names = Set(words + ["srvr"])
            self.hasAll = names.contains("*")
        }

        /// The default: words that are cheap and show no session ids.
        ///
        /// A client that knows the id of a session can take it over, so `cons` and `dump` must be
        /// enabled explicitly.
        ///
        /// Apache ZooKeeper answers only `srvr` by default, and every monitoring guide begins by
        /// changing that.
        package static let standard = Whitelist("srvr,ruok,mntr,isro,envi,conf,stat,dirs,wchs,hash")

        func contains(_ word: Word) -> Bool { hasAll || names.contains(word.name) }
    }
}
