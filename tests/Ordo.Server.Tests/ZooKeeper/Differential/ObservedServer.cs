using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Differential;

/// <summary>
/// Connects several clients to one server and describes what they observe, in a form that is the same for every correct
/// server. Zxids and session IDs are numbered in order of appearance, lists are sorted, and times are omitted.
/// </summary>
internal sealed class ObservedServer(int port) : IAsyncDisposable
{
    public const int ClientCount = 4;

    /// <summary>The client that authenticates as the super user.</summary>
    public const int SuperClient = 0;

    private readonly SortedDictionary<int, ZkConnection> _connections = [];
    private readonly Dictionary<int, ConnectRequest> _resumeRequests = [];
    private readonly Dictionary<long, int> _zxids = new() { [0] = 0 };
    private readonly Dictionary<long, int> _sessionIds = new() { [0] = 0 };

    public bool IsConnected(int client) => _connections.ContainsKey(client);

    /// <summary>Resumes the client's session, or opens one. Returns the last zxid that the client saw before.</summary>
    public async Task<long> ConnectAsync(int client)
    {
        var request = _resumeRequests.GetValueOrDefault(client, new ConnectRequest());
        var connection = await ZkConnectionExtensions.ConnectAsync(port, request, ping: true);
        _connections.Add(client, connection);
        _sessionIds.TryAdd(connection.Session.SessionId, _sessionIds.Count);
        if (client == SuperClient)
            await connection.SucceedsAsync(Auth("digest", ApacheZooKeeper.SuperCredentials));
        return request.LastZxid;
    }

    public async Task DisconnectAsync(int client)
    {
        _connections.Remove(client, out var connection);
        await connection!.DisposeAsync();
        _resumeRequests[client] = connection.ResumeRequest;
    }

    /// <summary>Sends a request, and describes its reply and the events that it caused at all clients.</summary>
    public async Task<(ZkReply Reply, string Description)> SendAsync(int client, ZkRequest request)
    {
        var sender = _connections[client];
        var reply = await sender.SendAsync(request);
        List<string> parts = [Describe(reply)];
        if (IsWrite(request.OpCode))
            parts.Add($"zxid {Number(_zxids, reply.Zxid)}");
        parts.AddRange(
            sender
                .DrainEvents()
                .Select(watched => $"{watched} {(watched.Order < reply.Order ? "before" : "after")} the reply")
        );

        if (request.OpCode == OpCode.CloseSession)
        {
            await DisconnectAsync(client);
            _resumeRequests.Remove(client);
        }

        var events = await Task.WhenAll(_connections.Values.Select(connection => connection.ReceiveEventsAsync()));
        foreach (var (receiver, received) in _connections.Keys.Zip(events))
            parts.AddRange(received.Select(watched => $"{watched} at client {receiver}"));

        // ZooKeeper deletes the ephemeral nodes of a session in the order of a hash table.
        if (request.OpCode == OpCode.CloseSession)
            parts.Sort(StringComparer.Ordinal);
        return (reply, string.Join("; ", parts));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections.Values)
            await connection.DisposeAsync();
    }

    private static bool IsWrite(OpCode opCode) =>
        opCode
            is OpCode.Create
                or OpCode.Create2
                or OpCode.CreateContainer
                or OpCode.CreateTtl
                or OpCode.Delete
                or OpCode.SetData
                or OpCode.SetAcl
                or OpCode.Multi
                or OpCode.CloseSession;

    private static int Number(Dictionary<long, int> numbers, long value)
    {
        numbers.TryAdd(value, numbers.Count);
        return numbers[value];
    }

    private string Describe(ZkReply reply)
    {
        object?[] fields =
        [
            reply.OpCode,
            reply.Error,
            reply.Path,
            reply.Data is null ? null : $"0x{Convert.ToHexString(reply.Data)}",
            reply.Stat == default ? null : Normalize(reply.Stat),
            reply.Count == 0 ? null : reply.Count,
            .. reply.Names.Order(StringComparer.Ordinal),
            .. reply.Acl.Select(entry => $"{entry}").Order(StringComparer.Ordinal),
            .. reply.Results.Select(result => $"[{Describe(result)}]"),
        ];
        return string.Join(' ', fields.Where(field => field is not null));
    }

    private Stat Normalize(Stat stat) =>
        stat with
        {
            Czxid = Number(_zxids, stat.Czxid),
            Mzxid = Number(_zxids, stat.Mzxid),
            Pzxid = Number(_zxids, stat.Pzxid),
            EphemeralOwner = Number(_sessionIds, stat.EphemeralOwner),
            Ctime = 0,
            Mtime = 0,
        };
}
