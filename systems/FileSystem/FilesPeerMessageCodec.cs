using System.Diagnostics;
using System.Globalization;
using System.Numerics;
using Ordo.Systems.FileSystem.Core;

namespace Ordo.Systems.FileSystem;

/// <summary>
/// Encodes and decodes the messages that servers exchange. Each message is one line in the format of
/// <see cref="Base64StringListCodec"/>.
/// </summary>
internal static class FilesPeerMessageCodec
{
    /// <summary>Returns the line for a message, without a line feed.</summary>
    public static string Format(Message message)
    {
        object[] elements = message switch
        {
            ElectionRequest election => ["election", .. ToFields(election)],
            HigherRankResponse response => ["higher_id", .. ToFields(response)],
            LowerRankResponse response => ["lower_id", .. ToFields(response)],
            CoordinatorMessage winner => ["coordinator", .. ToFields(winner), winner.IsLeaderEstablished ? 1 : 0],
            FollowerInfo info =>
            [
                "follower_info",
                .. ToFields(info.SenderRank),
                info.SessionId,
                info.AcceptedEpoch,
                info.CommittedCount,
                info.CommittedChecksum,
            ],
            LeaderInfo info => ["leader_info", info.SessionId],
            HistoryConflict => ["history_conflict"],
            NewEpoch proposal => ["new_epoch", proposal.Epoch],
            EpochAck => ["epoch_acknowledge"],
            HistoryReplay replay => ["history_replay", replay.KeptPrefixLength],
            NewLeader proposal => ["new_leader", proposal.Epoch, proposal.CommittedCount],
            NewLeaderAck => ["new_leader_acknowledge"],
            NewLeaderCommit commit => ["new_leader_commit", commit.Epoch],
            TransactionRequest request => ["transaction_request", request.Command, request.RequestId],
            TransactionProposal proposal => ["transaction_proposal", .. ToFields(proposal.Transaction)],
            TransactionAck acknowledge => ["transaction_acknowledge", acknowledge.Zxid.Epoch, acknowledge.Zxid.Counter],
            TransactionCommit commit => ["transaction_commit", .. ToFields(commit.Transaction)],
            Heartbeat heartbeat => ["heartbeat", heartbeat.Number],
            HeartbeatAck acknowledge => ["heartbeat_acknowledge", acknowledge.Number],
            _ => throw new UnreachableException($"{message.GetType().Name} is not sent between servers."),
        };
        return Base64StringListCodec.Encode(elements.Select(element => $"{element}"));
    }

    /// <exception cref="FormatException">The line is not a valid message.</exception>
    public static Message Parse(string line) =>
        Base64StringListCodec.Decode(line) switch
        {
            ["election", .. var rank, var cluster] => new ElectionRequest(ParseRank(rank))
            {
                ClusterId = Parse<long>(cluster),
            },
            ["higher_id", .. var rank, var cluster] => new HigherRankResponse(ParseRank(rank))
            {
                ClusterId = Parse<long>(cluster),
            },
            ["lower_id", .. var rank, var cluster] => new LowerRankResponse(ParseRank(rank))
            {
                ClusterId = Parse<long>(cluster),
            },
            ["coordinator", .. var rank, var cluster, var established] => new CoordinatorMessage(
                ParseRank(rank),
                IsLeaderEstablished: established == "1"
            )
            {
                ClusterId = Parse<long>(cluster),
            },
            ["follower_info", .. var rank, var session, var accepted, var committed, var checksum] => new FollowerInfo(
                ParseRank(rank),
                Parse<long>(session),
                Parse<long>(accepted),
                Parse<int>(committed),
                Parse<ulong>(checksum)
            ),
            ["leader_info", var session] => new LeaderInfo(Parse<long>(session)),
            ["history_conflict"] => new HistoryConflict(),
            ["new_epoch", var epoch] => new NewEpoch(Parse<long>(epoch)),
            ["epoch_acknowledge"] => new EpochAck(),
            ["history_replay", var prefixLength] => new HistoryReplay(Parse<int>(prefixLength)),
            ["new_leader", var epoch, var committed] => new NewLeader(Parse<long>(epoch), Parse<int>(committed)),
            ["new_leader_acknowledge"] => new NewLeaderAck(),
            ["new_leader_commit", var epoch] => new NewLeaderCommit(Parse<long>(epoch)),
            ["transaction_request", var command, var request] => new TransactionRequest(
                ParseWriteCommand(command),
                Parse<long>(request)
            ),
            ["transaction_proposal", .. var fields] => new TransactionProposal(ParseTransaction(fields)),
            ["transaction_acknowledge", var epoch, var counter] => new TransactionAck(ParseZxid(epoch, counter)),
            ["transaction_commit", .. var fields] => new TransactionCommit(ParseTransaction(fields)),
            ["heartbeat", var number] => new Heartbeat(Parse<long>(number)),
            ["heartbeat_acknowledge", var number] => new HeartbeatAck(Parse<long>(number)),
            _ => throw new FormatException("The line received from another server is not a known message."),
        };

    private static object[] ToFields(ElectionMessage message) => [.. ToFields(message.SenderRank), message.ClusterId];

    private static object[] ToFields(ElectionRank rank) =>
        [rank.ServerNumber, rank.HistoryPosition.Epoch, rank.HistoryPosition.Counter];

    private static object[] ToFields(Transaction transaction) =>
        [transaction.Command, transaction.Zxid.Epoch, transaction.Zxid.Counter, transaction.RequestId];

    private static ElectionRank ParseRank(string[] fields) =>
        fields is [var server, var epoch, var counter]
            ? new ElectionRank(Parse<int>(server), ParseZxid(epoch, counter))
            : throw new FormatException(
                "The sender's rank in an election message must have three elements: the server number, the "
                    + "epoch and the counter."
            );

    private static Transaction ParseTransaction(string[] fields) =>
        fields is [var command, var epoch, var counter, var request]
            ? new Transaction(ParseZxid(epoch, counter), ParseWriteCommand(command), Parse<long>(request))
            : throw new FormatException(
                "A transaction must have four elements: the command, the epoch, the counter and the request ID."
            );

    private static Zxid ParseZxid(string epoch, string counter) => new(Parse<long>(epoch), Parse<long>(counter));

    private static FileCommand ParseWriteCommand(string text) =>
        FileCommand.TryParse(text, out var command) && command.IsWrite
            ? command
            : throw new FormatException("A transaction must contain a valid create, delete or append command.");

    private static T Parse<T>(string text)
        where T : struct, IBinaryInteger<T> =>
        T.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new FormatException(
                $"Cannot parse a message from another server. The value '{text}' must be a non-negative "
                    + $"{typeof(T).Name}."
            );
}
