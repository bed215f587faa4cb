using System.Buffers.Binary;
using System.Text;
using Ordo.Server.Options;
using Ordo.Server.ZooKeeper;
using Ordo.StateMachine;

namespace Ordo.Fuzzer.Targets;

/// <summary>Sends the packets of one ZooKeeper connection to a running member, and checks the replies.</summary>
/// <remarks>
/// The first part of the input is sent unchanged. Each further part is a request, to which the target adds the length
/// and the xid. All inputs share one member, because starting one takes much longer than serving a connection.
/// </remarks>
internal sealed class ZooKeeperTarget : AsyncFuzzTarget
{
    private const long EventZxid = -1;
    private const int AnyVersion = -1;

    private ZooKeeperMember? _member;

    /// <summary>Most of the work runs on other threads, so only the heap limit applies.</summary>
    protected override long MaxAllocatedBytes => long.MaxValue;

    public override IEnumerable<byte[]> CreateSeeds()
    {
        var connect = Frame(Jute(0, 0L, ConnectRequest.MaxTimeoutMs, 0L, "password", false));
        var acl = Jute(1, (int)AclEntry.Open.Permissions, "world", "anyone");
        var create = Jute(OpCode.Create, "/a", "data", acl, 0);
        var set = Jute(OpCode.SetData, "/a", "new", AnyVersion);
        var paths = Jute(1, "/a");
        var next = Jute(false, -1); // The rest of the header of an operation in a multi.
        var end = Jute(OpCode.Error, true, -1);
        byte[][][] sessions =
        [
            [Jute(OpCode.Exists, "/a", true), create, Jute(OpCode.GetData, "/a", true), set],
            [create, Jute(OpCode.GetChildren, "/", true), Jute(OpCode.Delete, "/a", 0)],
            [Jute(OpCode.GetChildren2, "/", false), Jute(OpCode.GetAllChildrenNumber, "/")],
            [Jute(OpCode.Create2, "/e", "", acl, 3), Jute(OpCode.GetEphemerals, "/")],
            [Jute(OpCode.CreateContainer, "/c", "", acl, 4), [.. Jute(OpCode.DeleteContainer), .. "/c"u8]],
            [Jute(OpCode.CreateTtl, "/t", "", acl, 5, 60_000L)],
            [
                create,
                Jute(OpCode.SetAcl, "/a", 2, 1, "ip", "127.0.0.0/8", 2, "digest", "a:b", 0),
                Jute(OpCode.GetAcl, "/a"),
            ],
            [
                Jute(OpCode.Auth, 0, "digest", "a:b"),
                Jute(OpCode.SetAcl, "/", 1, 1, "auth", "", AnyVersion),
                Jute(OpCode.WhoAmI),
            ],
            [Jute(OpCode.Multi, OpCode.Create, next, "/a", "", acl, 0, OpCode.Check, next, "/a", 0, end)],
            [Jute(OpCode.MultiRead, OpCode.GetData, next, "/", false, OpCode.GetChildren, next, "/a", false, end)],
            [
                Jute(OpCode.AddWatch, "/", 1),
                create,
                Jute(OpCode.CheckWatches, "/", 3),
                Jute(OpCode.RemoveWatches, "/", 3),
            ],
            [create, Jute(OpCode.SetWatches, 0L, paths, paths, paths)],
            [Jute(OpCode.SetWatches2, 0L, paths, paths, paths, paths, paths), create, set],
            [Jute(OpCode.Ping), Jute(OpCode.Sync, "/"), Jute(OpCode.Sasl), Jute(OpCode.Reconfig)],
        ];

        return sessions
            .Select(requests => FuzzInput.Join([connect, .. requests]))
            .Concat(FourLetterCommandListAttribute.Names.Select(Encoding.ASCII.GetBytes));
    }

    protected override async Task<bool> ExecuteAsync(byte[] input)
    {
        if (FuzzInput.Split(input) is not [var first, .. var requests])
        {
            return false;
        }

        // The last request makes the server answer all earlier ones before it sees the end of the stream.
        requests.Add(Jute(OpCode.CloseSession));
        byte[] sent = [.. first, .. requests.SelectMany((request, xid) => Frame(Jute(xid, request)))];
        var received = await ExchangeAsync(sent);
        var isFourLetterCommand = FourLetterCommands.Parse(BinaryPrimitives.ReadInt32BigEndian(sent)) is not null;
        return isFourLetterCommand ? received.Length > 0 : CheckReplies(sent, received);
    }

    protected override async Task StopAsync()
    {
        if (_member is { } member)
        {
            _member = null;
            await member.DisposeAsync();
        }
    }

    private async Task<byte[]> ExchangeAsync(byte[] sent)
    {
        try
        {
            if (_member is null)
            {
                _member = new ZooKeeperMember();
                await _member.StartAsync();
            }

            var received = await MemoryConnection.ExchangeAsync(sent, _member.ServeAsync);
            await _member.ResetAsync();
            return received;
        }
        catch
        {
            // A broken member would turn every later input into a finding.
            await StopAsync();
            throw;
        }
    }

    /// <summary>Returns whether every request was answered.</summary>
    private static bool CheckReplies(byte[] sent, byte[] received)
    {
        var requests = new JuteReader(sent);
        var replies = new JuteReader(received);
        if (received.Length == 0)
        {
            return false;
        }

        // The connect request and its reply have no header. The readers throw if a packet is incomplete.
        requests.ReadBuffer();
        replies.ReadBuffer();
        var lastZxid = 0L;
        while (!replies.Remaining.IsEmpty)
        {
            var reply = new JuteReader(replies.ReadBuffer());
            var (xid, zxid, error) = (reply.ReadInt32(), reply.ReadInt64(), (ZooKeeperError)reply.ReadInt32());
            Check(Enum.IsDefined(error), $"A reply has the unknown error {error}.");
            Check(error == ZooKeeperError.Ok || reply.Remaining.IsEmpty, $"A reply with the error {error} has a body.");
            if (zxid != EventZxid)
            {
                Check(xid == new JuteReader(requests.ReadBuffer()).ReadInt32(), "A reply is missing or out of order.");
                Check(zxid >= lastZxid, "The zxid has decreased.");
                lastZxid = zxid;
            }
        }

        return requests.Remaining.IsEmpty;
    }

    private static byte[] Frame(byte[] packet) => Jute(packet.Length, packet);

    /// <summary>Encodes the fields of a packet. A byte array contains fields that are already encoded.</summary>
    private static byte[] Jute(params object[] fields) => [.. fields.SelectMany(EncodeField)];

    private static byte[] EncodeField(object field)
    {
        var writer = new JuteWriter();
        switch (field)
        {
            case byte[] encoded:
                return encoded;
            case bool flag:
                writer.WriteBool(flag);
                break;
            case long number:
                writer.WriteInt64(number);
                break;
            case string text:
                writer.WriteString(text);
                break;
            default:
                writer.WriteInt32((int)field);
                break;
        }

        return writer.Written.Span.ToArray();
    }
}
