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
public sealed class QuotaTable : IStateFeature
{
    private readonly ContentHash _contentHash;
    private readonly StateLimits _limits;
    private readonly QuotaUsage[] _totalUsage = new QuotaUsage[Enum.GetValues<QuotaResource>().Length];
    private readonly Dictionary<(ulong OwnerId, QuotaResource Resource), QuotaUsage> _usageByOwner = [];
    private Quotas _currentQuotas = Quotas.Default;

    internal QuotaTable(ContentHash contentHash, StateLimits limits)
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
            for (var resource = 0; resource < _totalUsage.Length; resource++)
            {
                max = Math.Max(max, GetFractionUsed((QuotaResource)resource));
            }

            return max;
        }
    }

    /// <summary>Returns what the whole cluster uses.</summary>
    public QuotaUsage GetUsage(QuotaResource resource) => _totalUsage[(int)resource];

    /// <summary>Returns what the records of one user use.</summary>
    public QuotaUsage GetUsage(QuotaResource resource, AccessUser user) =>
        _usageByOwner.GetValueOrDefault((user.Id, resource));

    /// <summary>Returns what the whole cluster may use.</summary>
    public QuotaUsage GetLimit(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Sequences => GetShareOfTableQuota(_limits.MaxSequences, percent: 16),
            QuotaResource.Keys => GetShareOfTableQuota(_limits.MaxIdempotencyKeys, percent: 36),
            QuotaResource.Registers => GetShareOfTableQuota(_limits.MaxRegisterNumbers, percent: 24),
            QuotaResource.Sessions => GetShareOfTableQuota(_limits.MaxSessions, percent: 3),
            QuotaResource.Responses => GetShareOfTableQuota(_limits.MaxStoredResponses, percent: 14),
            QuotaResource.Topics => GetShareOfTableQuota(_limits.MaxTopics, percent: 6),
            QuotaResource.Consumers => GetShareOfTableQuota(_limits.MaxTopics, percent: 1),
            QuotaResource.Messages => new QuotaUsage(0, _currentQuotas.MaxTopicBytes),
            _ => throw new UnreachableException(),
        };

    /// <summary>Returns what one user may use.</summary>
    public QuotaUsage GetLimit(QuotaResource resource, AccessUser user)
    {
        var limit = GetLimit(resource);
        var percent = user.EffectiveQuotaPercent;
        return new QuotaUsage(limit.Count * percent / 100, limit.Bytes * percent / 100);
    }

    /// <summary>Returns how much of the cluster's count or byte limit is used, whichever is more. Full is 1.</summary>
    public double GetFractionUsed(QuotaResource resource)
    {
        var used = GetUsage(resource);
        var limit = GetLimit(resource);
        return Math.Max((double)used.Count / Math.Max(limit.Count, 1), (double)used.Bytes / Math.Max(limit.Bytes, 1));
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
    internal void Charge(QuotaResource resource, ulong owner, QuotaUsage usage)
    {
        _totalUsage[(int)resource] = _totalUsage[(int)resource].Plus(usage);
        TotalUsedBytes += usage.Bytes;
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
    internal void Refund(QuotaResource resource, ulong owner, QuotaUsage usage) =>
        Charge(resource, owner, default(QuotaUsage).Minus(usage));

    CommandResult IStateFeature.ExecuteCommand(in EncodedCommand command, CommandContext context)
    {
        var fields = command.FieldReader;
        var set = SetQuotasCommand.Read(ref fields);
        _contentHash.Replace(ref _currentQuotas, set.OnlyIfLower ? Quotas.Min(_currentQuotas, set.Quotas) : set.Quotas);
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    void IStateFeature.RemoveExpired(long timeMs) { }

    bool IStateFeature.TryFindStoredResult(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        return false;
    }

    void IStateFeature.CaptureSnapshot(ICollection<ISnapshotSection> sections) =>
        sections.Add(new QuotasSnapshotSection(_currentQuotas));

    bool? IStateFeature.TryLoadSnapshotRecord(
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

        _contentHash.Replace(ref _currentQuotas, Quotas.Read(ref fields));
        return !fields.HasFailed;
    }

    /// <summary>A command that adds no record passes a full count, and one that frees bytes always passes.</summary>
    private static bool IsWithinLimit(QuotaUsage used, QuotaUsage additional, QuotaUsage limit, int extraPercent) =>
        (additional.Count <= 0 || used.Count + additional.Count <= limit.Count)
        && (additional.Bytes <= 0 || used.Bytes + additional.Bytes <= limit.Bytes + (limit.Bytes * extraPercent / 100));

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

    private QuotaUsage GetShareOfTableQuota(int count, int percent) =>
        new(count, _currentQuotas.MaxTableBytes * percent / 100);

    private sealed class QuotasSnapshotSection(Quotas quotas) : ISnapshotSection
    {
        public RecordKind Kind => RecordKind.Quotas;

        public void WriteTo(StateSnapshotWriter writer) => writer.WriteRecord(quotas);
    }
}
