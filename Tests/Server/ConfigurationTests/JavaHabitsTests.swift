// Numbers, options and scripts in the formats of Java and its start scripts.

import Configuration
import Testing

private func read(_ lines: String, flags: String = "") -> (ServerConfiguration, [String]) {
    let (configuration, problems) = ServerConfiguration.parse(
        "dataDir=/d\n" + lines, file: "zoo.cfg", environment: ServerEnvironment(javaFlags: flags))
    return (configuration, problems.map(\.message))
}

@Test(arguments: [
    ("0x9fffff", 0x9fffff), ("0X10", 16), ("#ff", 255), ("010", 8), ("+12", 12), ("+0x1f", 31),
])
func `hexadecimal and octal numbers are read for the keys that Java decodes`(
    _ text: String, _ number: Int
) {
    let (configuration, problems) = read("", flags: "-Djute.maxbuffer=\(text)")
    #expect(configuration.requestSizeMax == number && problems == [])
}

@Test func `the numbers of all other keys are decimal`() {
    #expect(read("tickTime=010").0.tickTime == 10)
    #expect(read("tickTime=0x10").1.count == 1)
    #expect(read("snapCount=0x-5").1.count == 1)
    #expect(read("snapCount=0x").1.count == 1)
}

@Test(arguments: [
    ("SERVER_JVMFLAGS=\"-Djute.maxbuffer=8388608\"\n", 8_388_608),
    ("# more\nexport JVMFLAGS='-Djute.maxbuffer=9'\r\n", 9),
    ("SERVER_JVMFLAGS=\"$SERVER_JVMFLAGS -Xmx1g\n  -Djute.maxbuffer=9\"", 9),
    ("A=9; B=${A}; SERVER_JVMFLAGS=-Djute.maxbuffer=$B\nexport SERVER_JVMFLAGS", 9),
    ("SERVER_JVMFLAGS=\"${SERVER_JVMFLAGS:-} -Dzookeeper.snapCount=9\"", 5),
    ("JVMFLAGS=-Xmx1g", 0xfffff),
])
func `assignments in java dot env are applied`(_ script: String, _ size: Int) {
    var environment = ServerEnvironment(variables: [
        "JVMFLAGS": script.contains("SERVER") ? "" : "-Djute.maxbuffer=5",
        "SERVER_JVMFLAGS": script.contains("SERVER") ? "-Djute.maxbuffer=5" : "",
    ])
    environment.isExplained = true
    #expect(environment.source(script, file: "java.env") == [])
    let (configuration, problems) = ServerConfiguration.parse(
        "dataDir=/d", file: "zoo.cfg", environment: environment)
    #expect(configuration.requestSizeMax == size && problems == [])
}

@Test(arguments: [
    "if true; then\nJVMFLAGS=-Djute.maxbuffer=9\nfi", "JVMFLAGS=\"$(cat /x)\"", "JVMFLAGS=`cat /x`",
    "JVMFLAGS=\"$1\"", "JVMFLAGS=\"-Djute.maxbuffer=9", "java -version",
])
func `an assignment that needs a shell is reported with its line`(_ script: String) {
    var environment = ServerEnvironment()
    let problems = environment.source("A=1\n" + script, file: "java.env")
    #expect(problems.map(\.line) == [2] && environment.javaFlags.isEmpty)
}

@Test(arguments: [("::1%lo", "::1"), ("fe80::1%eth0", "fe80::1%eth0"), ("a%b", "a%b")])
func `the name of an interface in an address is removed`(_ text: String, _ address: String) {
    #expect(read("clientPort=1\nclientPortAddress=\(text)").0.clientPortAddress == address)
}
