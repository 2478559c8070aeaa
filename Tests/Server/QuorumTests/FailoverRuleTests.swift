// Each row of the table of failover has a scenario, which ends differently without its rule.

import Foundation
import Quorum
import Testing

@Test(arguments: FailoverRule.allCases)
func `the scenario of a rule notices its absence`(rule: FailoverRule) throws {
    let file = try #require(ScenarioFile.all.first { $0.description == rule.scenario })
    let text = try String(contentsOf: file.url, encoding: .utf8)
    let trial = RuleTrial()
    let with = try ScenarioFile.perform(text, trial)
    let isNoticed = try ScenarioFile.perform(text, RuleTrial(without: [rule])) != with
    #expect(trial.counts[rule] != nil && isNoticed)
}
