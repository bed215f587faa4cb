using System;
using System.Collections.Generic;
using System.Diagnostics;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Tracks how much of each resource is in use, and decides whether a command may use more.</summary>
/// <remarks>
/// Every record names the user who created it, its owner. A record counts against the cluster's quota and against its
/// owner's share of that quota. Only the <see cref="Quotas"/> are in the snapshot. The usage is rebuilt from the
/// records when a snapshot is loaded.
/// </remarks>
public sealed class QuotaTable : IStateMachineModule
{
    private readonly IncrementalStateHash _contentHash;
    private readonly StateLimits _limits;
    private readonly QuotaUsage[] _totalUsageByResource = new QuotaUsage[Enum.GetValues<QuotaResource>().Length];
    private readonly Dictionary<(ulong OwnerId, QuotaResource Resource), QuotaUsage> _usageByOwner = [];
    private Quotas _currentQuotas = Quotas.Default;

    internal QuotaTable(IncrementalStateHash contentHash, StateLimits limits)
    {
        _contentHash = contentHash;
        _limits = limits;
        _contentHash.Add(_currentQuotas);
    }

    public Quotas CurrentQuotas => _currentQuotas;

    /// <summary>The estimated memory that the whole state uses.</summary>
    public long TotalUsedBytes { get; private set; }

    /// <summary>The largest <see cref="GetFractionUsed"/> among all resources.</summary>
    public double MaxFractionUsed
    {
        get
        {
            double max = 0;
            for (var resource = 0; resource < _totalUsageByResource.Length; resource++)
            {
                max = Math.Max(max, GetFractionUsed((QuotaResource)resource));
            }

            return max;
        }
    }

    /// <summary>Returns what the whole cluster uses.</summary>
    public QuotaUsage GetUsage(QuotaResource resource) => _totalUsageByResource[(int)resource];

    /// <summary>Returns what the records of one user use.</summary>
    public QuotaUsage GetUsage(QuotaResource resource, AccessUser user) =>
        _usageByOwner.GetValueOrDefault((user.Id, resource));

    /// <summary>Returns what the whole cluster may use.</summary>
    public QuotaUsage GetLimit(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => CreateLimitFromTableBytesShare(_limits.MaxSequences, percent: 16),
            QuotaResource.Keys => CreateLimitFromTableBytesShare(_limits.MaxIdempotencyKeys, percent: 36),
            QuotaResource.Registers => CreateLimitFromTableBytesShare(_limits.MaxRetainedRegisterNumbers, percent: 24),
            QuotaResource.Sessions => CreateLimitFromTableBytesShare(_limits.MaxSessions, percent: 3),
            QuotaResource.Responses => CreateLimitFromTableBytesShare(_limits.MaxStoredResponses, percent: 14),
            QuotaResource.Topics => CreateLimitFromTableBytesShare(_limits.MaxTopics, percent: 6),
            QuotaResource.Consumers => CreateLimitFromTableBytesShare(_limits.MaxTopics, percent: 1),
            QuotaResource.Messages => new QuotaUsage(0, _currentQuotas.MaxTotalTopicBytes),
            _ => throw new UnreachableException(),
        };

    /// <summary>Returns what one user may use.</summary>
    public QuotaUsage GetLimit(QuotaResource resource, AccessUser user)
    {
        var limit = GetLimit(resource);
        var percent = user.EffectiveQuotaPercent;
        return new QuotaUsage(limit.RecordCount * percent / 100, limit.MemoryBytes * percent / 100);
    }

    /// <summary>Returns how much of the cluster's count or byte limit is used, whichever is more. Full is 1.</summary>
    public double GetFractionUsed(QuotaResource resource)
    {
        var used = GetUsage(resource);
        var limit = GetLimit(resource);
        return Math.Max(
            (double)used.RecordCount / Math.Max(limit.RecordCount, 1),
            (double)used.MemoryBytes / Math.Max(limit.MemoryBytes, 1)
        );
    }

    /// <summary>Returns the result that rejects a command, or null if the command may use this much more.</summary>
    /// <param name="user">The user who sent the command, or null if it has none.</param>
    /// <param name="extraPercent">By how many percent the command may exceed the byte quotas.</param>
    internal CommandResult? CheckQuota(
        QuotaResource resource,
        AccessUser? user,
        QuotaUsage additional,
        int extraPercent = 0
    )
    {
        if (CheckUserQuota(resource, user, additional, extraPercent) is { } rejection)
        {
            return rejection;
        }

        return IsWithinLimit(GetUsage(resource), additional, GetLimit(resource), extraPercent)
            ? null
            : CommandResult.FromStatus(GetQuotaExceededStatus(resource));
    }

    /// <summary>Works like <see cref="CheckQuota"/>, but checks only the user's share.</summary>
    internal CommandResult? CheckUserQuota(
        QuotaResource resource,
        AccessUser? user,
        QuotaUsage additional,
        int extraPercent = 0
    )
    {
        var isWithinQuota =
            user is not { EffectiveQuotaPercent: < 100 }
            || IsWithinLimit(GetUsage(resource, user), additional, GetLimit(resource, user), extraPercent);
        return isWithinQuota
            ? null
            : CommandResult.FromStatus(GetQuotaExceededStatus(resource)) with
            {
                IsUserQuotaExceeded = true,
            };
    }

    /// <summary>Accounts for a record that was added.</summary>
    /// <param name="owner">The <see cref="AccessUser.Id"/> of its owner, or 0 if it has none.</param>
    internal void AddUsage(QuotaResource resource, ulong owner, QuotaUsage usage)
    {
        _totalUsageByResource[(int)resource] = _totalUsageByResource[(int)resource].Plus(usage);
        TotalUsedBytes += usage.MemoryBytes;
        if (owner == 0)
        {
            return;
        }

        var owned = _usageByOwner.GetValueOrDefault((owner, resource)).Plus(usage);
        if (owned == default)
        {
            _usageByOwner.Remove((owner, resource));
        }
        else
        {
            _usageByOwner[(owner, resource)] = owned;
        }
    }

    /// <summary>Accounts for a record that was removed.</summary>
    internal void SubtractUsage(QuotaResource resource, ulong owner, QuotaUsage usage) =>
        AddUsage(resource, owner, default(QuotaUsage).Minus(usage));

    CommandResult IStateMachineModule.ExecuteCommand(in EncodedCommand command, CommandContext context)
    {
        var fields = command.FieldReader;
        var set = SetQuotasCommand.Read(ref fields);
        _contentHash.ReplaceRecordAndUpdateHash(
            ref _currentQuotas,
            set.OnlyIfLower ? Quotas.Min(_currentQuotas, set.Quotas) : set.Quotas
        );
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    void IStateMachineModule.RemoveExpired(long timeMs) { }

    bool IStateMachineModule.TryFindStoredResult(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        return false;
    }

    void IStateMachineModule.AddSnapshotSections(ICollection<ISnapshotSection> sections) =>
        sections.Add(new QuotasSnapshotSection(_currentQuotas));

    bool? IStateMachineModule.TryLoadSnapshotRecord(
        RecordKind kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        if (kind != RecordKind.Quotas)
        {
            return null;
        }

        _contentHash.ReplaceRecordAndUpdateHash(ref _currentQuotas, Quotas.Read(ref fields));
        return !fields.HasFailed;
    }

    /// <summary>A command that adds no record passes a full count, and one that frees bytes always passes.</summary>
    private static bool IsWithinLimit(QuotaUsage used, QuotaUsage additional, QuotaUsage limit, int extraPercent) =>
        (additional.RecordCount <= 0 || used.RecordCount + additional.RecordCount <= limit.RecordCount)
        && (
            additional.MemoryBytes <= 0
            || used.MemoryBytes + additional.MemoryBytes <= limit.MemoryBytes + (limit.MemoryBytes * extraPercent / 100)
        );

    private static CommandStatus GetQuotaExceededStatus(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => CommandStatus.SequenceQuotaExceeded,
            QuotaResource.Keys => CommandStatus.KeyQuotaExceeded,
            QuotaResource.Registers => CommandStatus.RegisterQuotaExceeded,
            QuotaResource.Sessions => CommandStatus.SessionQuotaExceeded,
            QuotaResource.Responses => CommandStatus.ResponseQuotaExceeded,
            QuotaResource.Topics => CommandStatus.TopicQuotaExceeded,
            QuotaResource.Consumers => CommandStatus.ConsumerQuotaExceeded,
            QuotaResource.Messages => CommandStatus.MessageQuotaExceeded,
            _ => throw new UnreachableException(),
        };

    private QuotaUsage CreateLimitFromTableBytesShare(int count, int percent) =>
        new(count, _currentQuotas.MaxNonTopicStateBytes * percent / 100);

    private sealed class QuotasSnapshotSection(Quotas quotas) : ISnapshotSection
    {
        public RecordKind FirstRecordKind => RecordKind.Quotas;

        public void WriteTo(StateSnapshotWriter writer) => writer.WriteRecord(quotas);
    }
}
