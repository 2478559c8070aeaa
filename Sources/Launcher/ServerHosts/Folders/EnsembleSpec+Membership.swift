package import AviaryRecords
import Configuration
package import Specs

extension EnsembleSpec {
    /// Returns the servers in the format of the committed configuration.
    package func membership() throws -> Membership {
        let text = ServerFolder.dynamicText(of: self)
        return try Membership(text: Array(text.utf8))
    }
}
