using System.Globalization;
using Ordo.Classics.Core.Primary;

namespace Ordo.Classics.Primary;

/// <summary>Translates between the messages of one server and the XML-RPC calls on the internal ports.</summary>
/// <remarks>
/// Each message between Ordo servers is one call that returns nil. Its parameters are integers: the sender, the number
/// of configured servers, and then the fields of the message.
/// </remarks>
internal sealed class XmlRpcPeerMessageCodec(OrderingProtocol protocol, IdServerNodeSettings settings)
{
    /// <summary>
    /// The fault code with which an Ordo server rejects a peer's call. Any other code shows that the responding server
    /// runs the original course project's code.
    /// </summary>
    public const int RejectedFaultCode = 409;

    private const string UpdateIdMethodName = "update_id";
    private const string InsertIntoQueueMethodName = "insert_into_queue";
    private const string MulticallMethodName = "system.multicall";
    private const string MethodPrefix = "ordo.";

    public static XmlRpcCall CreateLegacyUpdateIdCall(long id, int requester) =>
        new(UpdateIdMethodName, [$"{id}", $"{requester}"]);

    public XmlRpcCall CreateLegacyInsertIntoQueueCall() => new(InsertIntoQueueMethodName, [settings.ServerNumber]);

    /// <summary>Encodes one message as its own call, and several as a <c>system.multicall</c>.</summary>
    public XmlRpcCall Encode(IReadOnlyList<Message> messages)
    {
        if (messages is [var message])
        {
            return Encode(message);
        }

        var calls = messages
            .Select(Encode)
            .Select(call => new Dictionary<string, object?>
            {
                ["methodName"] = call.Method,
                ["params"] = call.Parameters,
            });
        return new XmlRpcCall(MulticallMethodName, [calls]);
    }

    /// <summary>
    /// Decodes a call. Returns its messages in order, and the XML-RPC result to send back to the caller.
    /// </summary>
    /// <exception cref="XmlRpcFaultException">The method is unknown, or a parameter is invalid.</exception>
    public (IReadOnlyList<(int Sender, Message Message)> Messages, object? Result) Decode(XmlRpcCall call)
    {
        if (call is not { Method: MulticallMethodName, Parameters: [List<object?> entries] })
        {
            return ([DecodeSingleCall(call)], null);
        }

        var messages = entries.Select(entry => DecodeNonLegacyCall(ParseMulticallEntry(entry))).ToList();
        return (messages, messages.Select(_ => new object?[] { null }));
    }

    private XmlRpcCall Encode(Message message) =>
        message switch
        {
            InsertIntoQueueMessage m => CreateCall("insert_into_queue", m.View, m.RequestId),
            UpdateIdMessage m => CreateCall(
                "update_id",
                [m.View, m.LastAssignedId, m.RequestingServerNumber, EncodeBool(m.IsCommitted), .. m.RequestIds]
            ),
            UpdateAck m => CreateCall("update_ack", m.View, m.AcknowledgedId, m.LastStoredId),
            Prepare m => CreateCall("prepare", m.View),
            Promise m => CreateCall("promise", m.View, m.LastStoredId),
            StatusRequest m => CreateCall("probe", m.RequesterIncarnation),
            StatusResponse m => CreateCall(
                "status",
                m.RequesterIncarnation,
                EncodeBool(m.HasStoredState),
                EncodeBool(m.HasPrimary),
                m.View,
                m.LastStoredId
            ),
            JoinEpochMessage m => CreateCall("join", m.Epoch.Number, m.Epoch.BaseId, EncodeBool(m.IsResponse)),
            MulticastRequest m => CreateCall(
                "multicast",
                m.Epoch.Number,
                m.Epoch.BaseId,
                m.SequenceNumber,
                m.LogicalTime,
                m.RequestId
            ),
            MulticastRequestAck m => CreateCall(
                "multicast_ack",
                [
                    m.Epoch.Number,
                    m.Epoch.BaseId,
                    m.SequenceNumber,
                    m.SenderLogicalTime,
                    m.RequestLogicalTime,
                    m.RequestingServerNumber,
                ]
            ),
            _ => throw new ArgumentException($"{message} is not a message between Ordo servers.", nameof(message)),
        };

    private XmlRpcCall CreateCall(string name, params long[] fields) =>
        new(MethodPrefix + name, [settings.ServerNumber, settings.ServerCount, .. fields.Cast<object>()]);

    private (int Sender, Message Message) DecodeSingleCall(XmlRpcCall call) =>
        call.Method switch
        {
            UpdateIdMethodName when protocol == OrderingProtocol.Primary => ParseParameters(call)
                is [var id, var requester]
                ? (
                    PrimaryBackupNode.InitialPrimaryNumber,
                    new LegacyUpdateIdMessage(id, ToValidServerNumber(requester))
                )
                : throw CreateRejection(
                    "update_id takes two parameters: the new ID and the requester's server number."
                ),
            InsertIntoQueueMethodName when protocol == OrderingProtocol.Primary => ParseParameters(call)
                is [var requester]
                ? (ToValidPeerNumber(requester), new LegacyInsertIntoQueueMessage())
                : throw CreateRejection("insert_into_queue takes one parameter: the requester's server number."),
            _ when call.Method.StartsWith(MethodPrefix, StringComparison.Ordinal) => DecodeNonLegacyCall(call),
            _ => throw XmlRpcFaultException.ForUnsupportedMethod(call.Method),
        };

    private (int Sender, Message Message) DecodeNonLegacyCall(XmlRpcCall call)
    {
        if (ParseParameters(call) is not [var sender, var serverCount, .. var fields])
        {
            throw CreateRejection(
                $"The first two parameters of {call.Method} must be the sender's server number and the cluster size."
            );
        }

        if (serverCount != settings.ServerCount)
        {
            throw CreateRejection(
                $"NO_OF_SERVERS is {settings.ServerCount} on the receiving server, "
                    + $"but {serverCount} on the sender. Start all servers with the same configuration."
            );
        }

        var message = DecodeFields(call.Method[MethodPrefix.Length..], fields);
        if ((message is EpochMessage) != (protocol == OrderingProtocol.Multicast))
        {
            throw CreateRejection("The servers run different protocols. Start all of them with the same --protocol.");
        }

        return (ToValidPeerNumber(sender), message);
    }

    private Message DecodeFields(string name, long[] fields) =>
        (name, fields) switch
        {
            ("insert_into_queue", [var view, var request]) => new InsertIntoQueueMessage(view, request),
            ("update_id", [> 0 and var view, var id, var requester, var committed, .. var requests])
                when requests.Length <= RoundRobinRequestQueue.MaxBatchSize => new UpdateIdMessage(
                view,
                id,
                ToValidServerNumber(requester),
                requests,
                committed != 0
            ),
            ("update_ack", [var view, var id, var lastId]) => new UpdateAck(view, id, lastId),
            ("prepare", [> 0 and var view]) => new Prepare(view),
            ("promise", [var view, var lastId]) => new Promise(view, lastId),
            ("probe", [var incarnation]) => new StatusRequest(incarnation),
            ("status", [var incarnation, var hasState, var hasPrimary, var view, var lastId]) => new StatusResponse(
                incarnation,
                hasState != 0,
                hasPrimary != 0,
                view,
                lastId
            ),
            ("join", [var epoch, var baseId, var isResponse]) => new JoinEpochMessage(
                new MulticastEpoch(epoch, baseId),
                isResponse != 0
            ),
            ("multicast", [var epoch, var baseId, var sequence, var time, var request]) => new MulticastRequest(
                new MulticastEpoch(epoch, baseId),
                sequence,
                time,
                request
            ),
            ("multicast_ack", [var epoch, var baseId, var sequence, var clock, var time, var requester]) =>
                new MulticastRequestAck(
                    new MulticastEpoch(epoch, baseId),
                    sequence,
                    clock,
                    time,
                    ToValidServerNumber(requester)
                ),
            _ => throw CreateRejection($"The method {MethodPrefix}{name} is unknown, or its parameters are invalid."),
        };

    private int ToValidServerNumber(long number) =>
        number >= 1 && number <= settings.ServerCount
            ? (int)number
            : throw CreateRejection(
                $"There is no server {number}. Use a server number from 1 to {settings.ServerCount}."
            );

    private int ToValidPeerNumber(long number) =>
        number != settings.ServerNumber
            ? ToValidServerNumber(number)
            : throw CreateRejection(
                $"The call claims to come from server {number}, but server {number} is also its receiver. A server "
                    + "cannot call itself."
            );

    private static long EncodeBool(bool value) => value ? 1 : 0;

    private static long[] ParseParameters(XmlRpcCall call) => [.. call.Parameters.Select(ParseParameter)];

    /// <summary>
    /// Parses an integer parameter. Strings of digits are accepted too, because the original project's servers send
    /// some numbers as strings.
    /// </summary>
    private static long ParseParameter(object? parameter) =>
        long.TryParse($"{parameter}", NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number <= CounterJumpFilter.MaxCounterValue
            ? number
            : throw CreateRejection(
                $"Every parameter must be an integer from 0 to {CounterJumpFilter.MaxCounterValue}."
            );

    private static XmlRpcCall ParseMulticallEntry(object? entry) =>
        entry is Dictionary<string, object?> members
        && members.GetValueOrDefault("methodName") is string method
        && method.StartsWith(MethodPrefix, StringComparison.Ordinal)
        && members.GetValueOrDefault("params") is List<object?> parameters
            ? new XmlRpcCall(method, parameters)
            : throw CreateRejection(
                $"Each entry of {MulticallMethodName} needs params and a methodName that starts with '{MethodPrefix}'."
            );

    private static XmlRpcFaultException CreateRejection(string reason) => new(reason, RejectedFaultCode);
}
