using Ordo.Systems.FileSystem;
using Ordo.Systems.FileSystem.Core;

namespace Ordo.Systems.Tests.FileSystem;

/// <summary>Messages that are valid on the wire but contain absurd values must have no lasting effect.</summary>
public sealed class ForgedMessageTests
{
    /// <summary>
    /// The upper limits for two kinds of message fields: 32-bit counts and epochs. An epoch is like a Raft term.
    /// </summary>
    private const long MaxCountOnWire = int.MaxValue;
    private const long MaxEpochOnWire = long.MaxValue / 2;

    [Fact]
    public void Follower_without_the_leader_token_cannot_complete_a_quorum()
    {
        var cluster = new SimulatedFilesCluster();
        cluster.StartServersAndSettle(0, 1, 2);
        cluster.ExecuteClientCommand(0, "create a");
        cluster.KillServer(1);
        cluster.KillServer(2);
        cluster.RunForSeconds(seconds: 2);

        // The forged message claims epoch 99 (an epoch is like a Raft term). If server 0 adopted that epoch, its
        // outdated history would appear newer than the histories of the other servers.
        cluster.DeliverMessage(
            1,
            0,
            new FollowerInfo(new ElectionRank(1, default), SessionId: 7, AcceptedEpoch: 99, 0, 0, LeaderToken: 7)
        );
        cluster.DeliverMessage(1, 0, new EpochAck());
        cluster.KillServer(0);
        cluster.StartServersAndSettle(1, 2);
        cluster.ExecuteClientCommand(1, "create b");
        cluster.StartServersAndSettle(0);

        Assert.Contains("ALREADY EXISTS", cluster.ExecuteClientCommand(0, "create b"));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    public void Epochs_raised_in_several_steps_do_not_exclude_a_server(int stepCount)
    {
        var cluster = new SimulatedFilesCluster();
        cluster.StartServersAndSettle(0, 1, 2);
        cluster.ExecuteClientCommand(0, "create a");
        cluster.KillServer(1);
        cluster.KillServer(2);
        cluster.RunForSeconds(seconds: 2);
        for (var step = 1; step <= stepCount; step++)
        {
            var epoch = step * (uint.MaxValue - 1L);
            cluster.DeliverMessage(
                1,
                0,
                new FollowerInfo(
                    new ElectionRank(1, default),
                    SessionId: 7,
                    epoch,
                    0,
                    0,
                    cluster.GetLastAnnouncedLeaderToken(0)
                )
            );
            cluster.RunForSeconds(seconds: 2);
            Assert.Contains((0, 1, new NewEpoch(epoch + 1)), cluster.SentMessages);
        }

        cluster.KillServer(0);
        cluster.StartServersAndSettle(1, 2);
        cluster.ExecuteClientCommand(1, "create b");
        cluster.StartServersAndSettle(0);
        cluster.RunForSeconds(seconds: 3 * stepCount);
        Assert.Contains("ALREADY EXISTS", cluster.ExecuteClientCommand(0, "create b"));

        // A server that has lost its data must still be able to join, although the cluster's epoch (like a Raft term)
        // is now far ahead of that server's epoch.
        cluster.KillServer(1, losesDisk: true);
        cluster.StartServersAndSettle(1);
        cluster.RunForSeconds(seconds: 2 * stepCount);
        Assert.Contains("ALREADY EXISTS", cluster.ExecuteClientCommand(1, "create b"));
    }

    [Fact]
    public void Follower_rejects_a_replay_that_replaces_committed_transactions()
    {
        var cluster = new SimulatedFilesCluster();
        cluster.StartServersAndSettle(0, 1, 2);
        cluster.ExecuteClientCommand(0, "create a");
        cluster.KillServer(0);

        cluster.MessageRewriter = message =>
            message switch
            {
                HistoryReplay => new HistoryReplay(KeptPrefixLength: 0),
                NewLeader proposal => proposal with { CommittedCount = 0 },
                _ => message,
            };
        cluster.StartServersAndSettle(0);

        Assert.Contains(cluster.PrintedLines, printed =>
            printed.Line.Contains("unexpected HistoryReplay", StringComparison.Ordinal)
        );
        Assert.Contains("READING", cluster.ExecuteClientCommand(0, "read a"));
    }

    /// <summary>
    /// Forges one field in every message of the given kind. The test then stops forging and checks that the cluster
    /// recovers.
    /// </summary>
    /// <remarks>
    /// <paramref name="elements"/> lists the indexes of the fields to forge, one at a time. Field 0 is the message
    /// kind. The sender's server number is not forged, because the host validates it. Two other forgeries are not
    /// tested, because a follower cannot detect them. One is a moderately higher epoch in <c>new_leader</c>. The other
    /// is a wrong request ID in a transaction that the follower logs.
    /// </remarks>
    [Theory]
    [InlineData("election", MaxEpochOnWire, 2, 3, 4)]
    [InlineData("higher_id", MaxEpochOnWire, 2, 3, 4)]
    [InlineData("lower_id", MaxEpochOnWire, 2, 3, 4)]
    [InlineData("coordinator", MaxEpochOnWire, 2, 3, 4, 5, 6)]
    [InlineData("follower_info", MaxEpochOnWire, 2, 3, 4, 5, 7, 8)]
    [InlineData("follower_info", MaxCountOnWire, 5, 6)]
    [InlineData("leader_info", MaxEpochOnWire, 1)]
    [InlineData("new_epoch", MaxEpochOnWire, 1)]
    [InlineData("new_epoch", MaxCountOnWire, 1)]
    [InlineData("history_replay", MaxCountOnWire, 1)]
    [InlineData("new_leader", MaxEpochOnWire, 1)]
    [InlineData("new_leader", MaxCountOnWire, 2)]
    [InlineData("new_leader_commit", MaxEpochOnWire, 1)]
    [InlineData("transaction_request", MaxCountOnWire, 2)]
    [InlineData("transaction_proposal", MaxEpochOnWire, 2, 3)]
    [InlineData("transaction_acknowledge", MaxCountOnWire, 1, 2)]
    [InlineData("transaction_commit", MaxEpochOnWire, 2, 3)]
    [InlineData("heartbeat", MaxEpochOnWire, 1)]
    [InlineData("heartbeat_acknowledge", MaxEpochOnWire, 1)]
    public void Extreme_number_in_any_message_has_no_lasting_effect(string kind, long value, params int[] elements)
    {
        foreach (var element in elements)
        {
            var cluster = new SimulatedFilesCluster();
            cluster.StartServersAndSettle(0, 1, 2);
            cluster.ExecuteClientCommand(0, "create a");
            cluster.KillServer(0);
            cluster.ExecuteClientCommand(1, "append a x");

            var forgedCount = 0;
            cluster.MessageRewriter = message =>
            {
                var fields = Base64StringListCodec.Decode(FilesPeerMessageCodec.Format(message))!;
                if (fields[0] != kind)
                {
                    return message;
                }

                forgedCount++;
                fields[element] = $"{value}";
                return FilesPeerMessageCodec.Parse(Base64StringListCodec.Encode(fields));
            };
            cluster.StartServersAndSettle(0);
            cluster.ExecuteClientCommand(0, "create b");
            cluster.KillServer(2);
            cluster.ExecuteClientCommand(0, "create c");
            cluster.StartServersAndSettle(2);
            Assert.NotEqual(0, forgedCount);

            cluster.MessageRewriter = message => message;
            cluster.RunForSeconds(seconds: 10);
            for (var server = 0; server < 3; server++)
            {
                var response = cluster.ExecuteClientCommand(server, "create a");
                Assert.True(response.Contains("ALREADY EXISTS"), $"Element {element}, server {server}: {response}");
                Assert.Equal("SERVER: READING FILE 'a':\nx\n", cluster.ExecuteClientCommand(server, "read a"));
            }
        }
    }
}
