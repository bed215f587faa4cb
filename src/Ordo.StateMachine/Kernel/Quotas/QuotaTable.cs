using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The kinds of records in the snapshot section of the <see cref="QuotaTable"/>, in their order.</summary>
internal enum QuotaRecordKind : byte
{
    MemoryBudget = 1,
    MemoryReserveUse = 2,
    DiskBudget = 3,
    DiskReserveUse = 4,
}

/// <summary>Tracks how much data each user has, and decides whether a command may add more.</summary>
/// <remarks>
/// The owner of a record is the user who created it. A command must fit its user's share of the cluster's memory, disk
/// and number of records. If an admin has limited the user, it must also fit that limit, which works like a smaller
/// cluster that the user has alone.
/// </remarks>
internal sealed class QuotaTable : StateModule, IQuotasView
{
    private static readonly QuotaResource[] Resources = Enum.GetValues<QuotaResource>();

    private readonly StateLimits _limits;
    private readonly Budget _memory;
    private readonly Budget _disk;
    private readonly QuotaUsage[] _totalByResource = new QuotaUsage[Resources.Length];
    private readonly Dictionary<UsageKey, QuotaUsage> _usageByOwner = [];

    internal QuotaTable(RecordTracker tracker, StateLimits limits)
    {
        _limits = limits;
        _memory = new Budget(tracker, BudgetKind.Memory, MemoryBudget.DefaultBytes);
        _disk = new Budget(tracker, BudgetKind.Disk, DiskBudget.MaxBytes);
        tracker.ReportChargesTo(AddUsage);
    }

    public override string SectionName => "quotas";

    public IBudgetView Memory => _memory;

    public IBudgetView Disk => _disk;

    public QuotaUsage GetUsage(QuotaResource resource) => _totalByResource[(int)resource];

    public QuotaUsage GetUsage(QuotaResource resource, AccessUser? user) =>
        _usageByOwner.GetValueOrDefault(new UsageKey(user?.Id ?? 0, resource));

    public long? GetMaxCount(QuotaResource resource) =>
        _limits.GetMaxCount(resource) is < StateLimits.LimitedByBudget and var count ? count : null;

    public long? GetMaxCount(QuotaResource resource, AccessUser? user) =>
        GetMaxCount(resource) is null
            ? null
            : Math.Min(
                GetCountLimit(QuotaScope.User, resource, user),
                GetCountLimit(QuotaScope.Cluster, resource, user)
            );

    /// <summary>Returns a rejection if the additional usage would exceed a limit, or null if it fits.</summary>
    /// <param name="user">The user who sent the command, or null if no user sent it.</param>
    /// <param name="priority">Overrides the priority that the resource normally has.</param>
    internal CommandResult? CheckQuota(
        QuotaResource resource,
        AccessUser? user,
        QuotaUsage additional,
        QuotaPriority? priority = null
    ) => CheckGrowth(resource, user, ownGrowth: additional, clusterGrowth: additional, priority);

    /// <summary>Works like <see cref="CheckQuota"/>, for a command that also changes the data of other users.</summary>
    /// <param name="ownGrowth">The growth of the user's data, which must fit the limit that an admin has set.</param>
    /// <param name="clusterGrowth">The growth of all data, which must fit what is left of the user's share.</param>
    internal CommandResult? CheckGrowth(
        QuotaResource resource,
        AccessUser? user,
        QuotaUsage ownGrowth,
        QuotaUsage clusterGrowth,
        QuotaPriority? priority = null
    )
    {
        if (IsFarFromLimits(resource, user, clusterGrowth))
        {
            return null;
        }

        priority ??= MemoryBudget.GetPriority(resource);
        var exceeded = FindExceededQuota(QuotaScope.User, resource, user, ownGrowth, priority.Value)
            ?? FindExceededQuota(QuotaScope.Cluster, resource, user, clusterGrowth, priority.Value);
        return exceeded?.ToResult();
    }

    /// <inheritdoc cref="Budget.EndCommand"/>
    internal void EndCommand()
    {
        _memory.EndCommand();
        _disk.EndCommand();
    }

    public override void FinishLoading()
    {
        _memory.ForgetChanges();
        _disk.ForgetChanges();
    }

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(SetBudgetsCommand.Definition, SetBudgets);
        registry.AddResults(ExceededQuota.Definition);
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        _memory.CaptureSnapshot(parts);
        _disk.CaptureSnapshot(parts);
    }

    public override bool CanRecordFollow(byte previousKind, byte kind) =>
        (QuotaRecordKind)kind is QuotaRecordKind.MemoryBudget or QuotaRecordKind.DiskBudget
            ? kind > previousKind
            : kind >= previousKind;

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context) =>
        (QuotaRecordKind)kind switch
        {
            QuotaRecordKind.MemoryBudget => MemoryBudget.IsValid(_memory.LoadSize(ref fields)),
            QuotaRecordKind.MemoryReserveUse => _memory.TryLoadReserveUse(ref fields),
            QuotaRecordKind.DiskBudget => DiskBudget.IsValid(_disk.LoadSize(ref fields)),
            QuotaRecordKind.DiskReserveUse => _disk.TryLoadReserveUse(ref fields),
            _ => false,
        };

    /// <summary>Recognizes the common case, in which data fits whatever the shares of the users are.</summary>
    private bool IsFarFromLimits(QuotaResource resource, AccessUser? user, QuotaUsage growth) =>
        user is not { EffectiveQuotaPercent: < 100 }
        && _memory.UsedReserveBytes + growth.MemoryBytes <= 0
        && _disk.UsedReserveBytes + growth.DiskBytes <= 0
        && GetUsage(resource).RecordCount + growth.RecordCount <= _limits.GetMaxCount(resource) / 2;

    /// <remarks>A command that adds nothing succeeds even if the usage is already above the limit.</remarks>
    private ExceededQuota? FindExceededQuota(
        QuotaScope scope,
        QuotaResource resource,
        AccessUser? user,
        QuotaUsage growth,
        QuotaPriority priority
    )
    {
        var count = GetUsage(resource, user).RecordCount + growth.RecordCount;
        if (growth.RecordCount > 0 && count > GetCountLimit(scope, resource, user))
        {
            return new ExceededQuota(resource, scope);
        }

        foreach (var budget in (ReadOnlySpan<Budget>)[_memory, _disk])
        {
            var bytes = growth.GetBytes(budget.Kind);
            if (bytes > 0 && budget.GetUsedBytes(user) + bytes > budget.GetLimit(scope, resource, user, priority))
            {
                return new ExceededQuota(resource, scope, FindLargestResource(scope, user, budget.Kind), budget.Kind);
            }
        }

        return null;
    }

    private QuotaResource FindLargestResource(QuotaScope scope, AccessUser? user, BudgetKind budget) =>
        Resources.MaxBy(resource =>
            (scope == QuotaScope.User ? GetUsage(resource, user) : GetUsage(resource)).GetBytes(budget)
        );

    private long GetCountLimit(QuotaScope scope, QuotaResource resource, AccessUser? user)
    {
        var maxCount = _limits.GetMaxCount(resource);
        if (scope == QuotaScope.User)
        {
            return user is { EffectiveQuotaPercent: < 100 and var percent } ? maxCount * percent / 100 : long.MaxValue;
        }

        // A user leaves a twentieth of the available records to the others.
        var countOfOthers = GetUsage(resource).RecordCount - GetUsage(resource, user).RecordCount;
        var availableCount = Math.Max(0, maxCount - countOfOthers);
        return user is null ? availableCount : availableCount - (availableCount / 20);
    }

    private void AddUsage(QuotaResource resource, ulong owner, QuotaUsage usage)
    {
        _totalByResource[(int)resource] = GetUsage(resource).Plus(usage);
        _memory.AddUsage(resource, owner, usage.MemoryBytes);
        _disk.AddUsage(resource, owner, usage.DiskBytes);

        var key = new UsageKey(owner, resource);
        ref var owned = ref CollectionsMarshal.GetValueRefOrAddDefault(_usageByOwner, key, out _);
        owned = owned.Plus(usage);
        if (owned == default)
        {
            _usageByOwner.Remove(key);
        }
    }

    private CommandResult SetBudgets(SetBudgetsCommand command, CommandContext context)
    {
        _memory.Resize(command.MemoryBytes, command.OnlyIfLower);
        _disk.Resize(command.DiskBytes, command.OnlyIfLower);
        return CommandResult.Ok();
    }

    private readonly record struct UsageKey(ulong OwnerUserId, QuotaResource Resource);
}
