/// A parser of input from outside.
///
/// It receives any bytes. It must not crash, and it must not need memory or time out of proportion
/// to the size of the input.
package struct FuzzTarget: Sendable {
    /// The name of the target on the command line.
    package let name: String
    /// Valid inputs, from which the mutator creates others.
    package let seeds: [[UInt8]]
    /// Parses an input and returns a number for the outcome.
    ///
    /// Inputs that take different paths through the parser should return different numbers. An
    /// input with a new outcome is kept and changed further.
    package let run: @Sendable ([UInt8]) -> Int

    /// All parsers of input from outside.
    package static let all: [FuzzTarget] = [
        clientFrames, quorumPackets, learnerPackets, observerPackets, electionMessages, peerLogins,
        log, snapshot, zooCfg, yaml, logins, commandBody, certificates,
    ]
}
