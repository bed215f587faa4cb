using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Simulator.FileSystem;
using Ordo.Systems.Simulator.Shared;
using Ordo.Systems.Tests.Shared;

namespace Ordo.Systems.Tests.FileSystem;

/// <summary>Runs the simulator on the real server, and on servers with injected bugs.</summary>
[Tier(TestTier.Integration)]
public sealed class FilesSimulationTests
{
    private const int MaxSeedsToFindBug = 200;

    [Fact]
    public void Invariants_hold_through_crashes_partitions_and_lost_disks()
    {
        for (var seed = 1UL; seed <= 100; seed++)
        {
            var failure = Record.Exception(() => FilesScenario.Run(seed, recording: null));
            Assert.True(failure is null, $"Seed {seed}: {failure}");
        }
    }

    [Fact]
    public void Detects_servers_that_lose_their_last_records() =>
        AssertBugDetected(FilesScenario.TotalOrderInvariant, (options, records) =>
            new FilesNode(options, [.. records.SkipLast(6)])
        );

    [Fact]
    public void Detects_empty_servers_that_vote() =>
        AssertBugDetected(
            FilesScenario.TotalOrderInvariant,
            CreateMessageRewritingFactory(message =>
                message is FollowerInfo { AcceptedEpoch: 0 } info ? [info with { AcceptedEpoch = 1 }] : [message]
            )
        );

    [Fact]
    public void Detects_a_success_response_without_a_commit() =>
        AssertBugDetected(
            FilesScenario.DurabilityInvariant,
            CreateResponseReplacingFactory("OUTCOME UNKNOWN", replacement: "WROTE")
        );

    [Fact]
    public void Detects_a_no_quorum_response_for_a_command_that_commits() =>
        AssertBugDetected(
            FilesScenario.RejectedNeverCommitsInvariant,
            CreateResponseReplacingFactory("OUTCOME UNKNOWN", replacement: "NO QUORUM")
        );

    [Fact]
    public void Detects_a_request_that_is_applied_twice() =>
        AssertBugDetected(
            FilesScenario.NoDuplicatesInvariant,
            CreateMessageRewritingFactory(message => message is TransactionRequest ? [message, message] : [message])
        );

    [Fact]
    public void Detects_two_leaders_in_one_epoch_when_servers_lose_their_epochs() =>
        AssertBugDetected(FilesScenario.OneLeaderPerEpochInvariant, (options, _) =>
            new FilesNode(options, records: [])
        );

    [Fact]
    public void Detects_a_winner_that_never_sends_the_coordinator_message() =>
        AssertBugDetected(
            FilesScenario.ProgressInvariant,
            CreateMessageRewritingFactory(message => message is CoordinatorMessage ? [] : [message])
        );

    [Fact]
    public void Detects_a_bootstrap_over_an_existing_history() =>
        AssertBugDetected(
            FilesBootstrapScenario.NoBootstrapOverHistoryInvariant,
            CreateMessageRewritingFactory(message => message is ElectionMessage { ClusterId: not 0 } ? [] : [message]),
            FilesBootstrapScenario.Run
        );

    [Fact]
    public void Detects_servers_that_discard_their_committed_history() =>
        AssertBugDetected(
            FilesBootstrapScenario.NoDiscardedHistoryInvariant,
            (options, records) => new FilesNode(options, [.. records.Take(1)]),
            FilesBootstrapScenario.Run
        );

    private static FilesScenario.NodeFactory CreateResponseReplacingFactory(string text, string replacement) =>
        CreateMessageRewritingFactory(message =>
            message is ClientResponse response
                ? [new ClientResponse(response.Text.Replace(text, replacement, StringComparison.Ordinal))]
                : [message]
        );

    private static FilesScenario.NodeFactory CreateMessageRewritingFactory(Func<Message, Message[]> rewrite) =>
        (options, records) =>
            new BuggyNode<Message>(new FilesNode(options, records))
            {
                MessageRewriter = (message, _) => rewrite(message),
            };

    private static void AssertBugDetected(string invariant, FilesScenario.NodeFactory createNode) =>
        AssertBugDetected(invariant, createNode, FilesScenario.Run);

    private static void AssertBugDetected(
        string invariant,
        FilesScenario.NodeFactory createNode,
        Action<ulong, Recording?, FilesScenario.NodeFactory> run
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
                if (violation.InvariantName == invariant)
                {
                    return;
                }
            }
        }

        Assert.Fail($"None of {MaxSeedsToFindBug} seeds violated the invariant: {invariant}");
    }
}
