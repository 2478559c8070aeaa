// Reads the key `tls`, and finds the settings that contradict it.

import Configuration
import Formats
import YAML

extension SpecReader {
    mutating func checkedTLS(_ node: YAMLNode) -> TLSSpec? {
        guard let tls = tls(node) else { return nil }
        guard tls.certificates != .off else { return tls }
        let own = ["portUnification", "client.portUnification", "aviary.plainClients"]
        let issued = ["sslQuorum", "client.certReload", "sslQuorumReloadCertFiles"]
        let clash = configs.joined().first { entry in
            own.contains(entry.key) || entry.key == "sslQuorum" && ![entry].hasQuorumTLS
                || tls.certificates == .auto && (entry.isOfStore || issued.contains(entry.key))
        }
        if runtime == .external {
            note(
                "tls is for servers that the launcher starts. For others, name a client's properties "
                    + "file in the environment variable AVIARY_CLIENT_CONFIGURATION", at: node)
        } else if let clash {
            let other = clash.isOfStore ? ", or write tls: manual for your own certificates" : ""
            note(
                "tls: \(tls.certificates) sets \(clash.key) itself. Remove it from config\(other)",
                at: node)
        } else if tls.certificates == .manual, !configs.allSatisfy(\.hasStores) {
            note(
                "tls: manual needs ssl.keyStore.location and ssl.trustStore.location in config",
                at: node)
        }
        return tls
    }

    private mutating func tls(_ node: YAMLNode) -> TLSSpec? {
        let choices = TLSSpec.Certificates.allCases.map(\.rawValue)
        // Tools that rewrite YAML turn `off` into `false`.
        if case .scalar(let text, _) = node.content,
            ["off", "false", "no"].contains(text.lowercased())
        {
            return TLSSpec(.off)
        }
        guard case .mapping = node.content else {
            return word(node, "tls", of: choices).flatMap(TLSSpec.Certificates.init).map {
                TLSSpec($0)
            }
        }
        let fields = fields(node, of: "tls", known: SpecForm.tls.names)
        let isManual =
            word(fields["certificates"], "certificates", of: ["auto", "manual"]) == "manual"
        var tls = TLSSpec(isManual ? .manual : .auto)
        if flag(fields["plainClients"], "plainClients") == true {
            tls.stage = .internalOnly
        }
        if isManual, let other = fields["lifetime"] ?? fields["names"] {
            note("lifetime and names are only for certificates: auto", at: other)
        }
        if let node = fields["lifetime"], let text = text(node, "lifetime") {
            tls.lifetime = Int((DurationText.milliseconds(text, bareUnit: nil) ?? 0) / 1000)
            if !TLSSpec.lifetimes.contains(tls.lifetime) {
                note("lifetime must be a duration from 10s to 3650d, such as 90d", at: node)
            }
        }
        guard let names = fields["names"] else { return tls }
        guard case .sequence(let items) = names.content, items.count <= 100 else {
            note("names must be a list of at most 100 hosts, as in [zk.example.com]", at: names)
            return tls
        }
        tls.names = items.compactMap { certifiedHost($0) }
        return tls
    }

    private mutating func certifiedHost(_ node: YAMLNode) -> String? {
        guard let text = token(node, "a name") else { return nil }
        let isName = text.allSatisfy {
            $0.isASCII && ($0.isLetter || $0.isNumber || "-._*".contains($0))
        }
        if isName { return text }
        if text.contains(":"), let address = HostName.listenAddress(text) { return address }
        note("\(text) is no host name or address. Write it in ASCII, and without a port", at: node)
        return nil
    }
}
