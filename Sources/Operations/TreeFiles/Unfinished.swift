/// An error after a command has begun to change znodes.
package struct Unfinished: Error {
    /// What the error has left behind, as a clause.
    package let state: String
    package let cause: any Error

    package init(state: String, cause: any Error) { (self.state, self.cause) = (state, cause) }
}
