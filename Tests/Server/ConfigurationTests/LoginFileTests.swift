// Passwords in a JAAS file: each has the value that a Java server would read.

import Configuration
import Testing

private let digest = LoginFile.digestModule

private func users(
    _ options: String, module: String = digest, _ properties: [String: String] = [:]
) throws -> [String: String]? {
    try LoginFile(
        "Server { \(module) required \(options); };", file: "jaas", properties: properties
    ).users(of: "Server", file: "jaas")
}

@Test func `a property is replaced by its value, never used as text`() throws {
    let properties = ["zk.super.password": "real", "x": "1"]
    #expect(
        try users(#"user_super="${zk.super.password}" user_b="a${x}${/}${{y}}$""#, properties)
            == ["super": "real", "b": "a1/${{y}}$"])
    let problem = #expect(throws: ConfigurationProblem.self) {
        try users(#"user_super="${zk.super.password}""#)
    }
    #expect(problem?.message.contains("-Dzk.super.password=") == true)
    #expect(throws: ConfigurationProblem.self) { try users(#"user_a="${x}""#, ["x": ""]) }
}

@Test func `properties come from options of the process and from zoo dot cfg`() {
    let environment = ServerEnvironment(javaFlags: "-Dzk.pw=a -Dzk.pw=b=c -Dzookeeper.pw=d")
    let configuration = ServerConfiguration.parse("dataDir=/d\npw=e", file: "zoo.cfg").configuration
    let properties = environment.properties(configuration)
    #expect(properties["zk.pw"] == "b=c" && properties["zookeeper.pw"] == "e")
    #expect(environment.notes(using: ["zk.pw"]) == [])
}

@Test(arguments: [
    (#"a\tb"#, "a\tb"), (#"\101\60z"#, "A0z"), (#"\777"#, "?7"), (#"\"\\\q"#, #""\q"#),
    (#"\a\b\f\n\r\v"#, "\u{7}\u{8}\u{c}\n\r\u{b}"),
])
func `escapes have the same meaning as in Java`(_ text: String, _ password: String) throws {
    #expect(try users("user_a=\"\(text)\"") == ["a": password])
}

@Test func `a quoted value must end on its line`() {
    #expect(throws: ConfigurationProblem.self) { try users("user_a=\"b\n\"") }
}

@Test func `users of Kafka's login modules count too`() throws {
    for name in ["plain.PlainLoginModule", "scram.ScramLoginModule"] {
        let module = "org.apache.kafka.common.security.\(name)"
        #expect(try users("user_kafka=\"x\"", module: module) == ["kafka": "x"])
    }
}
