using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Appends a record to the audit topic for each administrative change, and finds records by name.</summary>
/// <remarks>
/// Each module describes its own changes in <see cref="StateModule.DescribeChange"/>. This module uses topics only to
/// store the records. The audit topic holds all the state. Its index has an item for each record, whose value is the
/// action.
/// </remarks>
internal sealed class AuditModule(ModuleServices services, TopicTable topics) : StateModule, IAuditor, IAuditView
{
    // A page is read on the event loop, so its work is limited.
    private const int MaxReadsPerPage = 100;
    private const int MaxIndexItemsPerPage = 2000;

    /// <summary>An upper bound for what a record takes of the disk budget besides its JSON.</summary>
    private const int MaxOverheadBytes = 128;

    /// <summary>The actions on the resources that a permission for a name covers.</summary>
    private static readonly string[] ResourceActionPrefixes = ["sequence.", "number.", "topic.", "consumer.", "lock."];

    public override string SectionName => "audit";

    public override void Register(ModuleRegistry registry) => registry.AddView<IAuditView>(this);

    public CommandResult Execute(
        CommandRegistration registration,
        in EncodedCommand command,
        IStateView state,
        CommandContext context
    )
    {
        // Frequent commands are not decoded, and none of them is administrative.
        if (command.Decoded is not { } decoded)
        {
            return registration.Execute(command, context);
        }

        // An operator may set the retention or create a consumer before the first record exists.
        if (decoded is TopicCommand { TopicName: AuditRules.TopicName })
        {
            topics.GetOrCreateAuditTopic(context);
        }

        var module = registration.Module;
        if (decoded.OnlyConfirms(state) || module.DescribeChange(decoded, context) is not { } change)
        {
            return registration.Execute(command, context);
        }

        var record = change with
        {
            User = context.SenderName,
            Subject = context.Sender.Subject,
            Issuer = FindIssuer(context),
            TimeMs = context.WallClockMs,
        };
        if (CheckQuota(module, decoded, record, context.User) is { } rejection)
        {
            return module.RejectUnrecorded(decoded, rejection, context);
        }

        var result = registration.Execute(command, context);
        if (result is { Status: CommandStatus.Ok, ChangedNothing: false })
        {
            Append(record, context);
        }

        return result;
    }

    public void Append(AuditRecord record, CommandContext context)
    {
        var topic = topics.GetOrCreateAuditTopic(context);
        var publish = new PublishCommand(AuditRules.TopicName, [new(record.ToJson(), "application/json")]);

        // A restore or a change of the members does not advance the cluster time, which can therefore be far behind.
        // A record whose age counted from that time would expire early. The times must also stay sorted for trimming.
        var previousMs = topic.Messages.Count > 0 ? topic.Messages.ReadPrefix(topic.LastOffset).ClusterTimeMs : 0;
        context = context with
        {
            ClusterTimeMs = Math.Max(previousMs, Math.Max(context.ClusterTimeMs, record.TimeMs)),
            WallClockMs = record.TimeMs,
        };
        topics.Append(topic, PublishFields.Of(publish), context);
        var action = Encoding.ASCII.GetBytes(record.Action);
        topic.Messages.IndexLastMessage(GetIndexKey(record.Name), action, context.OwnerUserId);
    }

    public override void OnRestore(CommandContext context, long backupTimeMs)
    {
        var record = AuditRecord.Create("cluster.restore", "", ("backupTime", TimestampFormat.Format(backupTimeMs)));
        Append(record with { TimeMs = context.WallClockMs }, context);
    }

    public AuditPage? ReadPage(Principal reader, AuditQuery query, int limit)
    {
        var mayReadAll = services.Access.IsAllowed(reader, Permission.Read, AuditRules.TopicName);
        var mayReadName = query.Name.Length > 0 && services.Access.IsAllowed(reader, Permission.Read, query.Name);
        if (!mayReadAll && !mayReadName)
        {
            return null;
        }

        var records = new List<AuditRecord>();
        if (topics.FindTopic(AuditRules.TopicName)?.Messages is not { } log)
        {
            return new AuditPage(records, NextAfter: null);
        }

        var readCount = 0;
        var lastOffset = query.After;
        foreach (var (index, (offset, indexedAction)) in FindCandidates(log, query).Index())
        {
            if (records.Count == limit || readCount == MaxReadsPerPage || index == MaxIndexItemsPerPage)
            {
                return new AuditPage(records, lastOffset);
            }

            lastOffset = offset;
            if (indexedAction is not null && !IsSelected(indexedAction))
            {
                continue;
            }

            readCount++;
            var message = StoredMessage.Of(log.Read(offset, limit: 1).Single());
            var record = AuditRecord.FromJson(message.Data, offset);

            // Two names can have the same index key.
            var hasName = query.Name.Length == 0 || record.Name == query.Name;
            if (hasName && IsSelected(record.Action) && record.TimeMs >= query.SinceMs)
            {
                records.Add(record);
            }
        }

        return new AuditPage(records, NextAfter: null);

        bool IsSelected(string action) =>
            action.StartsWith(query.ActionPrefix, StringComparison.Ordinal) && (mayReadAll || IsResourceAction(action));
    }

    public long? FindHistoryStartMs(long clusterTimeMs)
    {
        if (topics.FindTopic(AuditRules.TopicName)?.Messages is not { FirstOffset: > 1 } log)
        {
            return null;
        }

        // A record's age counts from this time, so every expired record is older than the oldest one that is left.
        return log.Count > 0
            ? log.ReadPrefix(log.FirstOffset).ClusterTimeMs
            : clusterTimeMs - AuditRules.MinRetentionMs;
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) { }

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context) => false;

    private static bool IsResourceAction(string action) =>
        ResourceActionPrefixes.Any(prefix => action.StartsWith(prefix, StringComparison.Ordinal));

    private static ulong GetIndexKey(string name) => (ulong)KeyDigest.Of(name).GetValueOrDefault().Value;

    /// <summary>Lazily returns the offsets that may match, with their actions if they come from the index.</summary>
    private static IEnumerable<(long Offset, string? Action)> FindCandidates(MessageLog log, AuditQuery query)
    {
        var (first, last) = (log.FindFirstOffsetSince(query.SinceMs), log.NextOffset - 1);
        if (query.After is { } after)
        {
            after = Math.Clamp(after, first - 1, last + 1);
            (first, last) = query.IsDescending ? (first, after - 1) : (after + 1, last);
        }

        if (first > last)
        {
            return [];
        }

        var (start, end, step) = query.IsDescending ? (last, first, -1L) : (first, last, 1L);
        if (query.Name.Length == 0)
        {
            return Enumerable.Sequence(start, end, step).Select(static offset => (offset, (string?)null));
        }

        return log.ScanIndex(GetIndexKey(query.Name), start, query.IsDescending)
            .TakeWhile(item => (long)item.Key.Offset >= first)
            .Select(static item => ((long)item.Key.Offset, (string?)Encoding.ASCII.GetString(item.Value.Span)));
    }

    private static string? FindIssuer(CommandContext context) =>
        context.Sender.Kind == PrincipalKind.Jwt
            ? context.User?.Identities.First(identity => identity.Id == context.Sender.CredentialId).Binding.Issuer
            : null;

    /// <remarks>
    /// A cluster admin is not limited, and so can always repair a full cluster. The little memory that a record takes
    /// is not checked.
    /// </remarks>
    private CommandResult? CheckQuota(StateModule module, Command command, AuditRecord record, AccessUser? user)
    {
        if (user is null or { IsClusterAdmin: true })
        {
            return null;
        }

        var limit = module.GetAuditLimit(command);
        if (limit == AuditLimit.Unlimited)
        {
            return null;
        }

        var limitPercent = limit == AuditLimit.Margin ? Budget.MarginLimitPercent : Budget.EarlyLimitPercent;
        var usage = new QuotaUsage(RecordCount: 0, MemoryBytes: 0, record.ToJson().Length + MaxOverheadBytes);
        return services.Quotas.CheckQuota(QuotaResource.Audit, user, usage, limitPercent);
    }
}
