using System.Text;

namespace Ordo.TestKit.ZooKeeper;

/// <summary>
/// An encoded request, which can be sent any number of times. Nothing is validated. Use the constructor for requests
/// that no real client would send.
/// </summary>
/// <param name="fields">The fields of the body, as for <see cref="Jute.Encode"/>.</param>
public sealed class ZkRequest(OpCode opCode, params object?[] fields)
{
    public const int AnyVersion = -1;

    private static readonly Acl[] OpenAcl = [Acl.World()];

    private readonly object?[] _fields = fields;

    public OpCode OpCode { get; } = opCode;

    public ReadOnlyMemory<byte> Body { get; init; } = Jute.Encode(fields);

    /// <summary>A fixed xid, or null to let the connection number the request.</summary>
    public int? Xid { get; init; }

    /// <summary>Creates a node with the oldest opcode that supports the mode. The default ACL is open.</summary>
    public static ZkRequest Create(
        string? path,
        byte[]? data = null,
        CreateMode mode = CreateMode.Persistent,
        Acl[]? acl = null,
        long ttlMs = 0
    ) =>
        mode switch
        {
            CreateMode.Container => new(OpCode.CreateContainer, path, data, acl ?? OpenAcl, mode),
            CreateMode.Ttl or CreateMode.TtlSequential => new(
                OpCode.CreateTtl,
                path,
                data,
                acl ?? OpenAcl,
                mode,
                ttlMs
            ),
            _ => new(OpCode.Create, path, data, acl ?? OpenAcl, mode),
        };

    public static ZkRequest Create2(
        string? path,
        byte[]? data = null,
        CreateMode mode = CreateMode.Persistent,
        Acl[]? acl = null
    ) => new(OpCode.Create2, path, data, acl ?? OpenAcl, mode);

    public static ZkRequest Delete(string? path, int version = AnyVersion) => new(OpCode.Delete, path, version);

    /// <summary>The request that ZooKeeper's container sweep sends. Its path has no length prefix.</summary>
    public static ZkRequest DeleteContainer(string path) =>
        new(OpCode.DeleteContainer, path) { Body = Encoding.UTF8.GetBytes(path) };

    public static ZkRequest Exists(string? path, bool watch = false) => new(OpCode.Exists, path, watch);

    public static ZkRequest GetData(string? path, bool watch = false) => new(OpCode.GetData, path, watch);

    public static ZkRequest SetData(string? path, byte[]? data, int version = AnyVersion) =>
        new(OpCode.SetData, path, data, version);

    public static ZkRequest GetAcl(string? path) => new(OpCode.GetAcl, path);

    public static ZkRequest SetAcl(string? path, Acl[]? acl, int version = AnyVersion) =>
        new(OpCode.SetAcl, path, acl, version);

    public static ZkRequest GetChildren(string? path, bool watch = false) => new(OpCode.GetChildren, path, watch);

    public static ZkRequest GetChildren2(string? path, bool watch = false) => new(OpCode.GetChildren2, path, watch);

    public static ZkRequest GetAllChildrenNumber(string? path) => new(OpCode.GetAllChildrenNumber, path);

    public static ZkRequest GetEphemerals(string? prefix) => new(OpCode.GetEphemerals, prefix);

    public static ZkRequest Sync(string? path = "/") => new(OpCode.Sync, path);

    public static ZkRequest Check(string? path, int version = AnyVersion) => new(OpCode.Check, path, version);

    public static ZkRequest Multi(params IEnumerable<ZkRequest> operations) =>
        new(OpCode.Multi, [.. operations, -1, true, -1]);

    public static ZkRequest MultiRead(params IEnumerable<ZkRequest> operations) =>
        new(OpCode.MultiRead, [.. operations, -1, true, -1]);

    public static ZkRequest AddWatch(string? path, bool recursive = false) =>
        new(OpCode.AddWatch, path, recursive ? 1 : 0);

    public static ZkRequest CheckWatches(string? path, WatcherType type) => new(OpCode.CheckWatches, path, type);

    public static ZkRequest RemoveWatches(string? path, WatcherType type) => new(OpCode.RemoveWatches, path, type);

    public static ZkRequest SetWatches(long lastZxid, string[] data, string[] exists, string[] children) =>
        new(OpCode.SetWatches, lastZxid, data, exists, children) { Xid = -8 };

    public static ZkRequest SetWatches2(
        long lastZxid,
        string[] data,
        string[] exists,
        string[] children,
        string[] persistent,
        string[] recursive
    ) => new(OpCode.SetWatches2, lastZxid, data, exists, children, persistent, recursive) { Xid = -8 };

    public static ZkRequest Auth(string? scheme, string? credentials) =>
        new(OpCode.Auth, 0, scheme, credentials) { Xid = -4 };

    public static ZkRequest Sasl(byte[] token) => new(OpCode.Sasl, token);

    public static ZkRequest WhoAmI() => new(OpCode.WhoAmI);

    public static ZkRequest Reconfig(string? joining, string? leaving) =>
        new(OpCode.Reconfig, joining, leaving, null, -1L);

    public static ZkRequest Ping() => new(OpCode.Ping) { Xid = -2 };

    public static ZkRequest CloseSession() => new(OpCode.CloseSession);

    public override string ToString() => $"{OpCode}({string.Join(", ", _fields.Select(Format))})";

    private static string Format(object? field) =>
        field switch
        {
            null => "null",
            string text => $"'{text}'",
            byte[] buffer => $"{buffer.Length} bytes",
            object[] vector => $"[{string.Join(", ", vector.Select(Format))}]",
            _ => $"{field}",
        };
}
