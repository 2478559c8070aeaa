/// The environment variables in which a command finds the servers that it should use.
package enum ConnectVariables {
    /// The usual names, because programs agree on none.
    private static let names = ["ZOOKEEPER_CONNECT", "ZOOKEEPER_HOSTS", "ZK_HOST", "ZK_HOSTS"]

    /// Returns the settings of all variables for a connect string.
    package static func all(_ connectString: String) -> [String] {
        names.map { "\($0)=\(connectString)" }
    }
}
