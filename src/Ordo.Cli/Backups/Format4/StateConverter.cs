using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Cli.Backups.Format4;

/// <summary>Converts the records of the working state from format 22 to format 25.</summary>
/// <param name="history">The converter of the history, which has already converted its items.</param>
internal sealed class StateConverter(HistoryConverter history)
{
    private const int TokenHashBytes = 32;

    private readonly TopicConverter _topics = new();
    private StateRecord? _memoryBudget;

    /// <summary>The cluster time of the last command. Format 4 stores no other time of the backup.</summary>
    public DateTimeOffset ClusterTime { get; private set; }

    /// <inheritdoc cref="ConvertedBackup.Changes"/>
    public IReadOnlyList<string> Changes => _topics.DescribeChanges();

    public IEnumerable<StateRecord> Convert(IEnumerable<StateRecord> records) =>
        records.Select(ConvertOrDrop).OfType<StateRecord>();

    /// <summary>Replaces the subject and the group of each binding with a claim and its value.</summary>
    private static StateRecord ConvertUser(StateRecord user)
    {
        var fields = user.ReadFields();
        SkipToBindings(ref fields);
        var count = fields.ReadBoundedVarInt32(fields.RemainingBytes);
        var start = fields.Position;
        var bindings = new ByteWriter();
        for (var index = 0; index < count; index++)
        {
            bindings.WriteVarUInt64(fields.ReadVarUInt64()); // The ID.
            bindings.WriteString(fields.ReadString()); // The issuer.
            bindings.WriteString(fields.ReadString()); // The audience.
            var (subject, group) = (fields.ReadString(), fields.ReadString());
            bindings.WriteString(group.Length > 0 ? "groups" : "sub");
            bindings.WriteString(group.Length > 0 ? group : subject);
        }

        Backup.RequireIntact(fields.IsFullyConsumed);
        return user.ReplaceFields(start, fields.Position, bindings.WrittenSpan);
    }

    private static void SkipToBindings(ref ByteReader user)
    {
        user.ReadString(); // The name.
        user.ReadLengthPrefixedBytes(); // The hash of the token.
        for (var rules = user.ReadBoundedVarInt32(user.RemainingBytes); rules > 0; rules--)
        {
            user.ReadByte(); // The permission.
            user.ReadString(); // The prefix.
        }

        user.ReadByte(); // The quota.
        user.ReadVarUInt64(); // The ID of the user.
        user.ReadVarUInt64(); // The ID of the token.
        user.ReadVarUInt64(); // The time after which certificates are valid.
        for (var oldTokens = user.ReadBoundedVarInt32(user.RemainingBytes); oldTokens > 0; oldTokens--)
        {
            user.ReadVarUInt64(); // The ID.
            user.ReadBytes(TokenHashBytes);
        }
    }

    private StateRecord? ConvertOrDrop(StateRecord record) =>
        record.Section switch
        {
            "core" when record.Type == RecordType.Progress => ConvertProgress(record),
            "quotas" => ConvertBudgets(record),
            "history" => history.ConvertOrDrop(record),
            "access" when record.Type == RecordType.User => ConvertUser(record),
            "topics" => _topics.ConvertOrDrop(record),

            // Every restore ends all sessions. Their stored responses can be of kinds that no longer exist.
            "sessions" => null,
            _ => record,
        };

    /// <summary>Appends an applied volume of 0. Members use only its growth, to take turns at snapshots.</summary>
    private StateRecord ConvertProgress(StateRecord progress)
    {
        var fields = progress.ReadFields();
        fields.ReadUInt64(); // The position.
        var timeMs = fields.ReadUInt64();
        Backup.RequireIntact(timeMs <= (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        ClusterTime = DateTimeOffset.FromUnixTimeMilliseconds((long)timeMs);
        return progress with { Bytes = [.. progress.Bytes, .. new byte[sizeof(ulong)]] };
    }

    /// <summary>Joins the sizes of both budgets in one record.</summary>
    /// <remarks>The other records counted each user's share of a reserve, which budgets no longer have.</remarks>
    private StateRecord? ConvertBudgets(StateRecord record)
    {
        if (record.Type == RecordType.MemoryBudget)
        {
            _memoryBudget = record;
        }

        if (record.Type != RecordType.DiskBudget)
        {
            return null;
        }

        Backup.RequireIntact(_memoryBudget is not null);
        return _memoryBudget with { Bytes = [.. _memoryBudget.Bytes, .. record.Bytes.AsSpan(1)] };
    }
}
