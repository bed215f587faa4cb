namespace Ordo.TestKit.ZooKeeper;

/// <summary>A decoded reply, or one result of a multi. Fields that the reply lacks keep their default values.</summary>
public sealed class ZkReply
{
    /// <summary>The position among the events and replies of the connection.</summary>
    public long Order { get; internal init; }

    public int Xid { get; internal init; }

    public long Zxid { get; internal init; }

    /// <summary>The opcode of the request. For a result of a multi, the type that the server reported.</summary>
    public OpCode OpCode { get; internal init; }

    public ZkError Error { get; internal init; }

    public string? Path { get; private set; }

    public byte[]? Data { get; private set; }

    public Stat Stat { get; private set; }

    /// <summary>Child names, ephemeral paths, or for whoAmI, identities as <c>SCHEME:USER</c>.</summary>
    public IReadOnlyList<string> Names { get; private set; } = [];

    public IReadOnlyList<Acl> Acl { get; private set; } = [];

    /// <summary>The result of getAllChildrenNumber.</summary>
    public int Count { get; private set; }

    /// <summary>The results of a multi or multiRead.</summary>
    public IReadOnlyList<ZkReply> Results { get; private set; } = [];

    /// <summary>Returns this reply, or throws if it or one of its results is an error.</summary>
    public ZkReply EnsureSuccess()
    {
        if (Error != ZkError.Ok)
            throw new InvalidOperationException($"{OpCode} failed with {Error}.");
        foreach (var result in Results)
            result.EnsureSuccess();
        return this;
    }

    internal void ReadBody(ref JuteReader reader)
    {
        switch (OpCode)
        {
            case OpCode.Create or OpCode.Sync:
                Path = reader.ReadString();
                break;
            case OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl:
                Path = reader.ReadString();
                Stat = reader.ReadStat();
                break;
            case OpCode.Exists or OpCode.SetData or OpCode.SetAcl:
                Stat = reader.ReadStat();
                break;
            case OpCode.GetData or OpCode.Reconfig:
                Data = reader.ReadBuffer();
                Stat = reader.ReadStat();
                break;
            case OpCode.GetAcl:
                Acl = reader.ReadVector((ref r) => new Acl((Perms)r.ReadInt(), r.ReadString(), r.ReadString()));
                Stat = reader.ReadStat();
                break;
            case OpCode.GetChildren or OpCode.GetEphemerals:
                Names = reader.ReadVector((ref r) => r.ReadString()!);
                break;
            case OpCode.GetChildren2:
                Names = reader.ReadVector((ref r) => r.ReadString()!);
                Stat = reader.ReadStat();
                break;
            case OpCode.WhoAmI:
                Names = reader.ReadVector((ref r) => $"{r.ReadString()}:{r.ReadString()}");
                break;
            case OpCode.GetAllChildrenNumber:
                Count = reader.ReadInt();
                break;
            case OpCode.Sasl:
                Data = reader.ReadBuffer();
                break;
            case OpCode.Multi or OpCode.MultiRead:
                Results = ReadResults(ref reader);
                break;
            case OpCode.Error or OpCode.AddWatch:
                if ((ZkError)reader.ReadInt() != Error)
                    throw new InvalidDataException($"The body does not repeat the header's error code, {Error}.");
                break;
        }
    }

    private static List<ZkReply> ReadResults(ref JuteReader reader)
    {
        List<ZkReply> results = [];
        while (true)
        {
            var header = (Type: reader.ReadInt(), Done: reader.ReadBool(), Error: reader.ReadInt());
            if (header == (-1, true, -1))
                return results;
            if (header.Done)
                throw new InvalidDataException($"The multi ends with the invalid terminator {header}.");

            var result = new ZkReply { OpCode = (OpCode)header.Type, Error = (ZkError)header.Error };
            result.ReadBody(ref reader);
            results.Add(result);
        }
    }
}
