import AviaryMutants
import Simulation

/// Runs seeds with one mutant until a check detects it.
///
/// The program prints a line before each run, so that the reader knows the seed if the mutant
/// crashes the process. `Tests/mutants.py` creates the table of all mutants.
struct MutantHunt {
    /// The name of the mutant, as in `Mutant`.
    ///
    /// An empty name prints all names.
    let name: String
    /// The first seed.
    let first: UInt64
    /// The maximum number of seeds.
    let seedCount: Int

    /// Returns the exit code: 0 if the mutant was detected, 1 if not, 2 if the mutant does not
    /// exist.
    func run() -> Int32 {
        #if MUTANTS
            guard let mutant = Mutant(rawValue: name) else {
                for each in Mutant.allCases { print(each) }
                return 2
            }
            for count in 1...max(1, seedCount) {
                let seed = first + UInt64(count) - 1
                print("\(count) \(seed)")
                let failure = Mutant.$current.withValue(mutant) {
                    if mutant.isOfRecipes {
                        return SimulationRun(.recipes, seed: seed).report().failure
                    }
                    if mutant.isOfLocks {
                        return SimulationRun(.locks, seed: seed).report().failure
                    }
                    if mutant.isOfMoves {
                        return SimulationRun(.moves, seed: seed).report().failure
                    }
                    if mutant.isOfSickness {
                        return SimulationRun(.sickness, seed: seed).report().failure
                    }
                    if mutant.isOfSlips {
                        return SimulationRun(.slips, seed: seed).report().failure
                    }
                    if mutant.isOfDisasters {
                        return SimulationRun(.disasters, seed: seed).report().failure
                    }
                    if mutant.isOfCopies {
                        return SimulationRun(.copies, seed: seed).report().failure
                    }
                    if mutant.isOfLists {
                        return SimulationRun(.lists, seed: seed).report().failure
                    }
                    if mutant.isOfWholeServers { return EnsembleSimulation(seed: seed).run() }
                    // A run of whole servers takes as long as four runs of peers.
                    return QuorumSimulation(seed: seed).run()
                        ?? (count % 4 == 0 ? EnsembleSimulation(seed: seed).run() : nil)
                }
                guard let failure else { continue }
                print(failure)
                return 0
            }
            return 1
        #else
            print("this build contains no mutants; to build and run them, use 'make mutants'")
            return 2
        #endif
    }
}

#if MUTANTS
    extension Mutant {
        /// Whether only clients with recipes can show the mutant.
        fileprivate var isOfRecipes: Bool {
            switch self {
            case .trustUnlimited, .lostZnodeForgotten, .changesWithoutReceipt, .laggardTrusted,
                .copyReportedEarly:
                true
            default: false
            }
        }

        /// Whether only two servers with one id, or the disk of another ensemble, can show the mutant.
        fileprivate var isOfCopies: Bool {
            [.cloneJoins, .cloneReplacesAbsent, .leftoverJoins, .twinReplaces].contains(self)
        }

        /// Whether only servers with different member lists can show the mutant.
        fileprivate var isOfLists: Bool {
            [
                .rivalListIgnored, .lastListForgotten, .emptyHoldersCount, .otherListNotFollowed,
                .removedServersAwaited, .rivalEpochForgotten, .storedListsIgnored,
                .silentHolderIgnored, .addedCandidateIgnored,
            ].contains(self)
        }

        /// Whether only the holders of locks can show the mutant.
        fileprivate var isOfLocks: Bool {
            [.leaseMissing, .leaseWithoutMajority, .lateAnswersSent].contains(self)
        }

        /// Whether only connections that outlive their leader can show the mutant.
        fileprivate var isOfMoves: Bool {
            [
                .movedSessionKept, .moveAnsweredEarly, .keptThroughSnapshot,
                .survivorSentAgain, .leaseEndsWithLeader,
            ].contains(self)
        }

        /// Whether only partial faults can show the mutant.
        fileprivate var isOfSickness: Bool {
            [
                .rejoinSendsEarly, .ownSilenceLearned,
                .slowNetworkElects, .formerLeaderReloads,
                .lateHeartbeatElects,
                .handOverAwaitsAll,
                .wrongTreeKept, .minorityTreeBelieved,
            ].contains(self)
        }

        /// Whether only an operator's slips can show the mutant.
        fileprivate var isOfSlips: Bool {
            [
                .cutEndDeleted, .replacedHistoryDeleted, .sharedLogCut, .divergedHistoryPurged,
                .ownEpochCutSilently, .commitsCutSilently, .otherTreeTakenSilently,
                .standaloneRefused, .emptyServersStand, .cutBeforeComparison, .marksIgnored,
                .passedCommitsCut, .missingEndDeleted, .containedHistoryCopied, .cutsPileUp,
                .standaloneKeepsMarks, .rejectionForgotten, .doubtedTreeServed, .absentVoterAwaited,
                .emptyMajorityBegins,
            ].contains(self)
        }

        /// Whether only the loss of a majority can show the mutant.
        fileprivate var isOfDisasters: Bool {
            switch self {
            case .anyDiskRecovered: true
            default: false
            }
        }

        /// Whether only whole servers can show the mutant, because peers have no files, clients and
        /// changes of members.
        fileprivate var isOfWholeServers: Bool {
            switch self {
            case .snapshotSurvivesTruncation, .changeByOldQuorum, .changeByNewQuorum,
                .waitingPingsIgnored, .appliedTailKept,
                .proposedChangeNotOffered, .activationMissed, .outstandingAsHistory,
                .snapshotZxidForgotten, .logUnsynced, .checksumsIgnored, .failedSyncPassedOver,
                .pageCacheTrusted, .unsyncedNamesTrusted, .failedListingIsEmpty,
                .snapshotNamedAhead, .filesWrittenInPlace, .failedPromisePassedOver,
                .laterHistoryRefused, .leaderLeftEarly, .lastSeenIgnored, .movedSessionServed,
                .readsOvertakeWrites, .missedChangesIgnored, .ephemeralsStay:
                true
            default: false
            }
        }
    }
#endif
