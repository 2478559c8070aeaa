// A server must start with the sample configuration, without any warning.

import AviaryRecords
import Configuration
import Foundation
import Testing

private let sample = URL(filePath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent()
    .deletingLastPathComponent().deletingLastPathComponent().appending(path: "conf/zoo_sample.cfg")

@Test func `the sample configuration has the documented values`() throws {
    let text = try String(contentsOf: sample, encoding: .utf8)
    let (configuration, problems) = ServerConfiguration.parse(text, file: "zoo_sample.cfg")
    #expect(problems == [])
    #expect(configuration.isStandalone)
    #expect(configuration.tickTime == 2000)
    #expect(configuration.initLimit == 10 && configuration.syncLimit == 5)
    #expect(configuration.dataDirectory == "/var/lib/zookeeper")
    #expect(configuration.logDirectory == "/var/lib/zookeeper")
    #expect(configuration.clientPort == 2181)
    #expect(configuration.purgeRetainCount == 3 && configuration.purgeInterval == 86_400_000)
    #expect(configuration.checkMembers(file: "zoo_sample.cfg") == [])
}

@Test func `the commented lines of the sample are valid too`() throws {
    let text = try String(contentsOf: sample, encoding: .utf8)
        .replacing("#server.", with: "server.").replacing("#maxClientCnxns", with: "maxClientCnxns")
    let (configuration, problems) = ServerConfiguration.parse(text, file: "zoo_sample.cfg")
    #expect(problems == [])
    #expect(configuration.membership.voters.count == 3)
    #expect(configuration.connectionsPerAddressMax == 60)
    #expect(!configuration.isStandalone)
}
