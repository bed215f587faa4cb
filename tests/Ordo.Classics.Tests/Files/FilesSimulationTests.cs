using Ordo.Classics.Core.Files;
using Ordo.Classics.Simulator;

namespace Ordo.Classics.Tests.Files;

/// <summary>Runs the simulator on the real server, and on servers with injected bugs.</summary>
public sealed class FilesSimulationTests
{
    private const int MaxSeedsToFindBug = 200;

    [Fact]
    public void The_invariants_hold_through_crashes_partitions_and_lost_disks()
    {
        for (var seed = 1UL; seed <= 100; seed++)
        {
            var failure = Record.Exception(() => FilesScenario.Run(seed, trace: null));
            Assert.True(failure is null, $"Seed {seed}: {failure}");
        }
    }

    [Fact]
    public void Servers_that_forget_their_last_records_commit_different_sequences() =>
        AssertCaught(FilesScenario.SameSequence, (options, records) =>
            new FilesNode(options, [.. records.SkipLast(6)])
        );

    [Fact]
    public void Empty_servers_that_vote_commit_different_sequences() =>
        AssertCaught(
            FilesScenario.SameSequence,
            Rewriting(message =>
                message is FollowerInfo { AcceptedEpoch: 0 } info ? [info with { AcceptedEpoch = 1 }] : [message]
            )
        );

    [Fact]
    public void A_success_response_without_a_commit_is_a_lost_change() =>
        AssertCaught(FilesScenario.NothingLost, Responding("OUTCOME UNKNOWN", instead: "WROTE"));

    [Fact]
    public void No_quorum_for_a_command_that_was_sent_is_caught_when_it_commits() =>
        AssertCaught(FilesScenario.NoQuorumIsFinal, Responding("OUTCOME UNKNOWN", instead: "NO QUORUM"));

    [Fact]
    public void A_request_that_is_forwarded_twice_is_applied_twice() =>
        AssertCaught(
            FilesScenario.NothingTwice,
            Rewriting(message => message is TransactionRequest ? [message, message] : [message])
        );

    [Fact]
    public void Servers_that_forget_their_epochs_elect_two_leaders_in_one_epoch() =>
        AssertCaught(FilesScenario.OneLeaderPerEpoch, (options, _) => new FilesNode(options, records: []));

    [Fact]
    public void A_winner_that_never_sends_coordinator_makes_no_progress() =>
        AssertCaught(FilesScenario.Progress, Rewriting(message => message is Coordinator ? [] : [message]));

    [Fact]
    public void Servers_that_hide_their_history_let_empty_servers_bootstrap() =>
        AssertCaught(
            FilesBootstrapScenario.NoClusterBesideHistory,
            Rewriting(message => message is ElectionMessage { ClusterId: not 0 } ? [] : [message]),
            FilesBootstrapScenario.Run
        );

    [Fact]
    public void Servers_that_forget_their_commits_discard_their_history() =>
        AssertCaught(
            FilesBootstrapScenario.NothingDiscarded,
            (options, records) => new FilesNode(options, [.. records.Take(1)]),
            FilesBootstrapScenario.Run
        );

    private static FilesScenario.NodeFactory Responding(string text, string instead) =>
        Rewriting(message =>
            message is ClientResponse response
                ? [new ClientResponse(response.Text.Replace(text, instead, StringComparison.Ordinal))]
                : [message]
        );

    private static FilesScenario.NodeFactory Rewriting(Func<Message, Message[]> rewrite) =>
        (options, records) =>
            new BuggyNode<Message>(new FilesNode(options, records)) { Rewrite = (message, _) => rewrite(message) };

    private static void AssertCaught(string invariant, FilesScenario.NodeFactory createNode) =>
        AssertCaught(invariant, createNode, FilesScenario.Run);

    private static void AssertCaught(
        string invariant,
        FilesScenario.NodeFactory createNode,
        Action<ulong, TextWriter?, FilesScenario.NodeFactory> run
    )
    {
        for (var seed = 1UL; seed <= MaxSeedsToFindBug; seed++)
        {
            try
            {
                run(seed, null, createNode);
            }
            catch (InvariantViolationException violation)
            {
                if (violation.Invariant == invariant)
                {
                    return;
                }
            }
        }

        Assert.Fail($"None of {MaxSeedsToFindBug} seeds violated the invariant: {invariant}");
    }
}
