using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Systems.FileSystem.Core;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Raft.Core;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Sequencer.Core;
using ChordHeartbeat = Ordo.Systems.Labs.Chord.Core.Heartbeat;
using ZabHeartbeat = Ordo.Systems.FileSystem.Core.Heartbeat;

namespace Ordo.Systems.Simulator.Shared;

/// <summary>Labels the messages of all systems. A label is the name in the code, with the fields that matter.</summary>
internal static class MessageLabels
{
    private static readonly JsonSerializerOptions JsonOptions = new()
    {
        Converters = { new JsonStringEnumConverter() },
    };

    /// <param name="cause">The message that the sender was handling, if any.</param>
    public static SentMessage Describe(object message, int sentIn, SentMessage? cause)
    {
        var name = message is SequencerMessage sequencer ? $"{sequencer.Kind}" : message.GetType().Name;
        var isHeartbeat = message switch
        {
            UpdateIdMessage update => update.RequestIds.Count == 0,
            UpdateAck or Unavailable => cause is { IsHeartbeat: true },
            ZabHeartbeat or HeartbeatAck or AppendEntries or AppendEntriesResult => true,
            ChordHeartbeat or Announcement or Probe => true,
            _ => false,
        };
        var details = JsonSerializer.Serialize(message, message.GetType(), JsonOptions);
        return new SentMessage(sentIn, name.Replace("Message", ""), FormatArguments(message), details, isHeartbeat);
    }

    private static string FormatArguments(object message) =>
        message switch
        {
            SequencerMessage { Kind: SequencerMessageKind.Request or SequencerMessageKind.Query } => "",
            SequencerMessage { Kind: SequencerMessageKind.Response } response => $"ID {response.LastId}",
            SequencerMessage ids => ids.FirstId == ids.LastId ? $"{ids.LastId}" : $"{ids.FirstId} to {ids.LastId}",

            IdIssuedResponse response => $"ID {response.Id}",
            UnavailableResponse or Unavailable => "an error",
            UpdateIdMessage update => update.IsCommitted
                ? $"{update.LastAssignedId}, committed"
                : $"{update.LastAssignedId}",
            UpdateAck ack => $"{ack.AcknowledgedId}",
            Prepare prepare => $"view {prepare.View}",
            Promise promise => $"last ID {promise.LastStoredId}",
            JoinEpochMessage join => $"{join.Epoch.Number}",
            MulticastRequest request => $"time {request.LogicalTime}",
            MulticastRequestAck ack => $"({ack.RequestLogicalTime}, {ack.RequestingServerNumber})",

            ClientRequest request => request.Command.Operation,
            ClientResponse response => response.Text.Replace("SERVER: ", "").Trim(),
            NewEpoch epoch => $"{epoch.Epoch}",
            TransactionProposal proposal => $"{proposal.Transaction.Zxid}",
            TransactionAck ack => $"{ack.Zxid}",
            TransactionCommit commit => $"{commit.Transaction.Zxid}",

            RequestVoteResult vote => vote.VoteGranted ? "yes" : "no",
            ServerMessage call => $"term {call.Term}",
            GetLeaderResult result => result.LeaderId is { } leader ? $"leader {leader}" : "no leader",

            Operation operation => $"{operation.Kind} {operation.Key}",
            Lookup lookup => $"{lookup.KeyId}",
            OwnerFound found => $"{found.Owner.Id}",
            Announcement announcement => $"view {announcement.View.Id.Version}",
            Result { Text: { } text } => $"'{text}'",
            Result result => $"{result.Outcome}",
            SuspendResult or Accepted or Left => "a confirmation",
            Rejected => "a rejection",
            _ => "",
        };
}
