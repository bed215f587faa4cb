using System.Globalization;
using Ordo.Classics.Core.Primary;

namespace Ordo.Classics.Primary;

/// <summary>Translates between the messages of one server and the XML-RPC calls on the internal ports.</summary>
/// <remarks>
/// Each message between Ordo servers is one call that returns nil. Its parameters are integers: the sender, the number
/// of configured servers, and then the fields of the message.
/// </remarks>
internal sealed class PeerProtocol(Protocol protocol, NodeSettings settings)
{
    /// <summary>An Ordo server rejects a call with this fault code. Any other code reveals a foreign server.</summary>
    public const int RejectedCode = 409;

    private const string UpdateIdMethod = "update_id";
    private const string InsertIntoQueueMethod = "insert_into_queue";
    private const string MulticallMethod = "system.multicall";
    private const string Prefix = "ordo.";

    public static XmlRpcCall PublishedUpdateId(long id, int requester) =>
        new(UpdateIdMethod, [$"{id}", $"{requester}"]);

    public XmlRpcCall PublishedInsertIntoQueue() => new(InsertIntoQueueMethod, [settings.Number]);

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
        return new XmlRpcCall(MulticallMethod, [calls]);
    }

    /// <summary>Returns the messages of a call in order, and the result with which the call is answered.</summary>
    /// <exception cref="XmlRpcFaultException">The method is unknown, or a parameter is invalid.</exception>
    public (IReadOnlyList<(int Sender, Message Message)> Messages, object? Result) Decode(XmlRpcCall call)
    {
        if (call is not { Method: MulticallMethod, Parameters: [List<object?> entries] })
        {
            return ([DecodeOne(call)], null);
        }

        var messages = entries.Select(entry => DecodeOrdoCall(ToCall(entry))).ToList();
        return (messages, messages.Select(_ => new object?[] { null }));
    }

    private XmlRpcCall Encode(Message message) =>
        message switch
        {
            InsertIntoQueue m => Call("insert_into_queue", m.View, m.Request),
            UpdateId m => Call("update_id", [m.View, m.Id, m.Requester, Flag(m.IsCommitted), .. m.Requests]),
            UpdateAck m => Call("update_ack", m.View, m.Id, m.LastId),
            Prepare m => Call("prepare", m.View),
            Promise m => Call("promise", m.View, m.LastId),
            Probe m => Call("probe", m.Incarnation),
            Status m => Call("status", m.Incarnation, Flag(m.HasState), Flag(m.HasPrimary), m.View, m.LastId),
            Join m => Call("join", m.Epoch.Number, m.Epoch.Base, Flag(m.IsResponse)),
            MulticastRequest m => Call("multicast", m.Epoch.Number, m.Epoch.Base, m.Sequence, m.Time, m.Request),
            MulticastRequestAck m => Call(
                "multicast_ack",
                [m.Epoch.Number, m.Epoch.Base, m.Sequence, m.Clock, m.Time, m.Requester]
            ),
            _ => throw new ArgumentException($"{message} is not a message between Ordo servers.", nameof(message)),
        };

    private XmlRpcCall Call(string name, params long[] fields) =>
        new(Prefix + name, [settings.Number, settings.Servers, .. fields.Cast<object>()]);

    private (int Sender, Message Message) DecodeOne(XmlRpcCall call) =>
        call.Method switch
        {
            UpdateIdMethod when protocol == Protocol.Primary => Numbers(call) is [var id, var requester]
                ? (PrimaryBackupNode.FirstServer, new ForeignUpdateId(id, Server(requester)))
                : throw Rejected("update_id takes the new ID and the requesting server."),
            InsertIntoQueueMethod when protocol == Protocol.Primary => Numbers(call) is [var requester]
                ? (Peer(requester), new ForeignInsertIntoQueue())
                : throw Rejected("insert_into_queue takes the requesting server."),
            _ when call.Method.StartsWith(Prefix, StringComparison.Ordinal) => DecodeOrdoCall(call),
            _ => throw XmlRpcFaultException.NotSupported(call.Method),
        };

    private (int Sender, Message Message) DecodeOrdoCall(XmlRpcCall call)
    {
        if (Numbers(call) is not [var sender, var servers, .. var fields])
        {
            throw Rejected($"{call.Method} starts with the sender and the number of servers.");
        }

        if (servers != settings.Servers)
        {
            throw Rejected($"NO_OF_SERVERS is {settings.Servers} here, not {servers}. Use one configuration for all.");
        }

        var message = DecodeFields(call.Method[Prefix.Length..], fields);
        if ((message is EpochMessage) != (protocol == Protocol.Multicast))
        {
            throw Rejected("The servers run different protocols. Start all of them with the same --protocol.");
        }

        return (Peer(sender), message);
    }

    private Message DecodeFields(string name, long[] fields) =>
        (name, fields) switch
        {
            ("insert_into_queue", [var view, var request]) => new InsertIntoQueue(view, request),
            ("update_id", [> 0 and var view, var id, var requester, var committed, .. var requests])
                when requests.Length <= RequestQueue.MaxBatch => new UpdateId(
                view,
                id,
                Server(requester),
                requests,
                committed != 0
            ),
            ("update_ack", [var view, var id, var lastId]) => new UpdateAck(view, id, lastId),
            ("prepare", [> 0 and var view]) => new Prepare(view),
            ("promise", [var view, var lastId]) => new Promise(view, lastId),
            ("probe", [var incarnation]) => new Probe(incarnation),
            ("status", [var incarnation, var hasState, var hasPrimary, var view, var lastId]) => new Status(
                incarnation,
                hasState != 0,
                hasPrimary != 0,
                view,
                lastId
            ),
            ("join", [var epoch, var baseId, var isResponse]) => new Join(new Epoch(epoch, baseId), isResponse != 0),
            ("multicast", [var epoch, var baseId, var sequence, var time, var request]) => new MulticastRequest(
                new Epoch(epoch, baseId),
                sequence,
                time,
                request
            ),
            ("multicast_ack", [var epoch, var baseId, var sequence, var clock, var time, var requester]) =>
                new MulticastRequestAck(new Epoch(epoch, baseId), sequence, clock, time, Server(requester)),
            _ => throw Rejected($"{Prefix}{name} is unknown, or its parameters are invalid."),
        };

    private int Server(long number) =>
        number >= 1 && number <= settings.Servers
            ? (int)number
            : throw Rejected($"There is no server {number}. Use 1 to {settings.Servers}.");

    private int Peer(long number) =>
        number != settings.Number ? Server(number) : throw Rejected($"This is server {number}. Name another server.");

    private static long Flag(bool value) => value ? 1 : 0;

    private static long[] Numbers(XmlRpcCall call) => [.. call.Parameters.Select(Number)];

    /// <summary>The published methods pass some numbers as strings.</summary>
    private static long Number(object? parameter) =>
        long.TryParse($"{parameter}", NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number <= JumpLimiter.MaxNumber
            ? number
            : throw Rejected($"Every parameter must be an integer from 0 to {JumpLimiter.MaxNumber}.");

    private static XmlRpcCall ToCall(object? entry) =>
        entry is Dictionary<string, object?> members
        && members.GetValueOrDefault("methodName") is string method
        && method.StartsWith(Prefix, StringComparison.Ordinal)
        && members.GetValueOrDefault("params") is List<object?> parameters
            ? new XmlRpcCall(method, parameters)
            : throw Rejected(
                $"Each entry of {MulticallMethod} needs params and a methodName that starts with '{Prefix}'."
            );

    private static XmlRpcFaultException Rejected(string reason) => new(reason, RejectedCode);
}
