import ServerCore

/// Decides when a pod gives its server a new secret.
///
/// The kubelet brings a Secret to the backup about a minute later than the pods read it. Servers that
/// required it before would refuse the backup, which would then miss the writes of that minute.
struct SecretDelay {
    /// The seconds after which a backup that does not run no longer keeps the former secret in force.
    static let patience = 180.0

    private var waiting: (secret: Int64, since: Double)?

    /// Whether the server must wait for a secret; `backup` is nil if this volume has had no backup.
    mutating func holds(_ secret: ServerSecret, for backup: BackupNote?, now: Double) -> Bool {
        guard let backup, backup.secret != secret.id else { return false }
        let since = waiting.flatMap { $0.secret == secret.id ? $0.since : nil } ?? now
        waiting = (secret.id, since)
        return now - since < Self.patience
    }
}
