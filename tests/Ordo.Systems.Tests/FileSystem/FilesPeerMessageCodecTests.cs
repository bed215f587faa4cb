using Ordo.Systems.FileSystem;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Shared.Peers;

namespace Ordo.Systems.Tests.FileSystem;

/// <summary>The encoding of the messages between servers.</summary>
public sealed class FilesPeerMessageCodecTests
{
    [Fact]
    public void Every_message_round_trips()
    {
        var rank = new ElectionRank(1, new Zxid(2, 3));
        var command = SimulatedFilesCluster.ParseCommand(
            "append a " + new string('€', FileCommand.MaxCommandLineLength - 9)
        );
        var transaction = new Transaction(new Zxid(4, 5), command, RequestId: 7);
        Message[] messages =
        [
            new ElectionRequest(rank),
            new HigherRankResponse(rank),
            new LowerRankResponse(rank),
            new CoordinatorMessage(rank, IsLeaderEstablished: true),
            new ElectionRequest(rank) { ClusterId = long.MaxValue },
            new CoordinatorMessage(rank, IsLeaderEstablished: false) { ClusterId = 1 },
            new FollowerInfo(rank, 4, 5, 6, ulong.MaxValue),
            new LeaderInfo(1),
            new HistoryConflict(),
            new NewEpoch(2),
            new EpochAck(),
            new HistoryReplay(3),
            new NewLeader(4, 5),
            new NewLeaderAck(),
            new NewLeaderCommit(6),
            new TransactionRequest(command, 8),
            new TransactionProposal(transaction),
            new TransactionAck(transaction.Zxid),
            new TransactionCommit(transaction),
            new Heartbeat(9),
            new HeartbeatAck(10),
        ];

        Assert.Equal(messages, messages.Select(FilesPeerMessageCodec.Format).Select(FilesPeerMessageCodec.Parse));
        Assert.All(messages, message =>
            Assert.True(FilesPeerMessageCodec.Format(message).Length <= PeerConnection<Message>.MaxMessageBytes)
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("coordinator")]
    [InlineData("election|1|0|0")]
    [InlineData("election|1|-1|0|0")]
    [InlineData("election|1|0|0|5|6")]
    [InlineData("coordinator|1|0|0")]
    [InlineData("new_epoch|9223372036854775808")]
    [InlineData("history_replay|4294967296")]
    [InlineData("transaction_proposal|read a|1|0|0")]
    public void Rejects_an_invalid_message(string elements) =>
        Assert.Throws<FormatException>(() =>
            FilesPeerMessageCodec.Parse(Base64StringListCodec.Encode(elements.Split('|')))
        );
}
