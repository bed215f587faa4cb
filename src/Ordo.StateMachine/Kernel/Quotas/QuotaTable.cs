using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Tracks how much of each resource is in use, and decides whether a command may use more.</summary>
/// <remarks>
/// The owner of a record is the user who created it. A record counts against the cluster's quota and against its
/// owner's share of that quota. A snapshot stores the <see cref="Quotas"/>, but not the usage. The usage is recomputed
/// from the records when a snapshot is loaded.
/// </remarks>
internal sealed class QuotaTable : StateModule, IQuotasView
{
    /// <summary>
    /// The type code of the snapshot record that stores the quotas. This module writes no other record.
    /// </summary>
    public const byte QuotasRecordKind = 1;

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

    public override string SectionName => "quotas";

    public Quotas CurrentQuotas => _currentQuotas;

    public long TotalUsedBytes { get; private set; }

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

    public QuotaUsage GetUsage(QuotaResource resource) => _totalUsageByResource[(int)resource];

    public QuotaUsage GetUsage(QuotaResource resource, AccessUser user) =>
        _usageByOwner.GetValueOrDefault((user.Id, resource));

    public QuotaUsage GetLimit(QuotaResource resource) => QuotaBudget.GetLimit(resource, _currentQuotas, _limits);

    public QuotaUsage GetLimit(QuotaResource resource, AccessUser user)
    {
        var limit = GetLimit(resource);
        var percent = user.EffectiveQuotaPercent;
        return new QuotaUsage(limit.RecordCount * percent / 100, limit.MemoryBytes * percent / 100);
    }

    public double GetFractionUsed(QuotaResource resource)
    {
        var used = GetUsage(resource);
        var limit = GetLimit(resource);
        return Math.Max(
            (double)used.RecordCount / Math.Max(limit.RecordCount, 1),
            (double)used.MemoryBytes / Math.Max(limit.MemoryBytes, 1)
        );
    }

    /// <summary>Returns a rejection if the additional usage would exceed a quota, or null if it fits.</summary>
    /// <param name="user">The user who sent the command, or null if no user sent it.</param>
    /// <param name="extraPercent">The percentage by which the command may exceed the byte quotas.</param>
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
            : new ExceededQuota(resource, QuotaScope.Cluster).ToResult();
    }

    /// <summary>
    /// Works like <see cref="CheckQuota"/>, but checks only the user's own limit and ignores the cluster's total usage.
    /// </summary>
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
        return isWithinQuota ? null : new ExceededQuota(resource, QuotaScope.User).ToResult();
    }

    /// <summary>Adds a new record to the quota usage of the cluster and of the record's owner.</summary>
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

    /// <summary>Subtracts a removed record from the quota usage of the cluster and of the record's owner.</summary>
    internal void SubtractUsage(QuotaResource resource, ulong owner, QuotaUsage usage) =>
        AddUsage(resource, owner, default(QuotaUsage).Minus(usage));

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(SetQuotasCommand.Definition, SetQuotas);
        registry.AddResults(ExceededQuota.Definition);
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) =>
        parts.Add(new RowsSnapshotPart<Quotas>([_currentQuotas]));

    public override bool CanRecordFollow(byte previousKind, byte kind) => kind > previousKind;

    public override bool TryLoadRecord(
        byte kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        if (kind != QuotasRecordKind)
        {
            return false;
        }

        _contentHash.ReplaceRecordAndUpdateHash(ref _currentQuotas, Quotas.Read(ref fields));
        return !fields.HasFailed;
    }

    private CommandResult SetQuotas(SetQuotasCommand command, CommandContext context)
    {
        var quotas = command.OnlyIfLower ? Quotas.Min(_currentQuotas, command.Quotas) : command.Quotas;
        _contentHash.ReplaceRecordAndUpdateHash(ref _currentQuotas, quotas);
        return CommandResult.Ok();
    }

    /// <summary>
    /// Returns whether additional usage fits. The record limit is checked only if records are added, and the byte limit
    /// only if bytes are added.
    /// </summary>
    private static bool IsWithinLimit(QuotaUsage used, QuotaUsage additional, QuotaUsage limit, int extraPercent) =>
        (additional.RecordCount <= 0 || used.RecordCount + additional.RecordCount <= limit.RecordCount)
        && (
            additional.MemoryBytes <= 0
            || used.MemoryBytes + additional.MemoryBytes <= limit.MemoryBytes + (limit.MemoryBytes * extraPercent / 100)
        );
}
