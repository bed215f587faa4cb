using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Tracks how much memory each user's data takes, and decides whether a command may add more.</summary>
/// <remarks>
/// <para>The owner of a record is the user who created it. A command must fit its user's share of the cluster, which
/// <see cref="MemoryBudget"/> computes. If an admin has limited the user, it must also fit that limit, which works like
/// a smaller budget that the user has alone.</para>
/// <para>A snapshot stores the budget, and how much each user has taken from the reserve. It does not store the usage,
/// because loading the records recomputes that.</para>
/// </remarks>
internal sealed class QuotaTable : StateModule, IQuotasView
{
    public const byte BudgetRecordKind = 1;
    public const byte ReserveUseRecordKind = 2;

    /// <summary>
    /// The ID of an imaginary owner who is also charged for all low-priority data. That owner is limited like one user,
    /// so that even many users together cannot fill the reserve with such data.
    /// </summary>
    private const ulong LowPriorityOwner = ulong.MaxValue;

    private static readonly QuotaResource[] Resources = Enum.GetValues<QuotaResource>();
    private static readonly Usage NoUsage = new();

    private readonly StateLimits _limits;
    private readonly Usage _total = new();
    private readonly Dictionary<ulong, Usage> _usageByOwner = [];

    /// <summary>How much each owner had taken from the reserve when the last command ended. No value is 0.</summary>
    private readonly RowTable<ulong, ReserveUseRow> _reserveUseByOwner;

    /// <summary>The owners whose usage has changed since the last command ended.</summary>
    private readonly List<(ulong Owner, Usage Usage)> _changedOwners = [];

    private readonly StoredRow<BudgetRow> _budget;

    internal QuotaTable(RecordTracker tracker, StateLimits limits)
    {
        _limits = limits;
        _reserveUseByOwner = new(tracker);
        _budget = new(tracker, new BudgetRow(MemoryBudget.DefaultBytes));
        tracker.ReportChargesTo(AddUsage);
    }

    public override string SectionName => "quotas";

    public long BudgetBytes => _budget.Row.Bytes;

    public long TotalUsedBytes => _total.BudgetedBytes;

    /// <summary>How much of the reserve is in use. It is negative while space below the reserve is free.</summary>
    private long UsedReserveBytes => TotalUsedBytes - MemoryBudget.GetUnreservedBytes(BudgetBytes);

    public QuotaUsage GetUsage(QuotaResource resource) => _total[resource];

    public QuotaUsage GetUsage(QuotaResource resource, AccessUser? user) => GetOwned(user)[resource];

    public long GetUsedBytes(AccessUser? user) => GetOwned(user).BudgetedBytes;

    public long GetMaxBytes(QuotaResource resource, AccessUser? user)
    {
        var priority = MemoryBudget.GetPriority(resource);
        var own = GetOwnLimit(resource, user, priority);
        var shared = GetSharedLimit(resource, user, GetOwned(user), priority);
        return Math.Min(own.MemoryBytes, shared.MemoryBytes);
    }

    public long? GetMaxCount(QuotaResource resource) =>
        _limits.GetMaxCount(resource) is < StateLimits.LimitedByMemory and var count ? count : null;

    public long? GetMaxCount(QuotaResource resource, AccessUser? user)
    {
        var own = GetOwnLimit(resource, user, QuotaPriority.Normal);
        var shared = GetSharedLimit(resource, user, GetOwned(user), QuotaPriority.Normal);
        return GetMaxCount(resource) is null ? null : Math.Min(own.RecordCount, shared.RecordCount);
    }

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

        var effectivePriority = priority ?? MemoryBudget.GetPriority(resource);
        var owned = GetOwned(user);
        var used = owned.GetLimitedUsage(resource);
        var ownLimit = GetOwnLimit(resource, user, effectivePriority);
        var sharedLimit = GetSharedLimit(resource, user, owned, effectivePriority);
        return Check(ownGrowth, ownLimit, QuotaScope.User, owned)
            ?? Check(clusterGrowth, sharedLimit, QuotaScope.Cluster, _total);

        // A command that adds nothing succeeds even if the usage is already above the limit.
        CommandResult? Check(QuotaUsage growth, QuotaUsage limit, QuotaScope scope, Usage usageInScope)
        {
            if (growth.RecordCount > 0 && used.RecordCount + growth.RecordCount > limit.RecordCount)
            {
                return new ExceededQuota(resource, scope).ToResult();
            }

            return growth.MemoryBytes > 0 && used.MemoryBytes + growth.MemoryBytes > limit.MemoryBytes
                ? new ExceededQuota(resource, scope, usageInScope.FindLargestResource()).ToResult()
                : null;
        }
    }

    /// <summary>Recognizes the common case, in which data fits whatever the shares of the users are.</summary>
    private bool IsFarFromLimits(QuotaResource resource, AccessUser? user, QuotaUsage growth) =>
        resource != QuotaResource.VoidReserve
        && user is not { EffectiveQuotaPercent: < 100 }
        && UsedReserveBytes + growth.MemoryBytes <= 0
        && _total[resource].RecordCount + growth.RecordCount <= _limits.GetMaxCount(resource) / 2;

    /// <summary>Changes the usage of the cluster and of one owner.</summary>
    private void AddUsage(QuotaResource resource, ulong owner, QuotaUsage usage)
    {
        _total.Add(resource, usage);
        GetForUpdate(owner).Add(resource, usage);
        if (MemoryBudget.HasLowPriority(resource))
        {
            GetForUpdate(LowPriorityOwner).Add(resource, usage);
        }
    }

    /// <summary>Records how much of the reserve the current command has taken or returned.</summary>
    /// <remarks>
    /// This happens once per command, because members may refund the same records in different groups and orders.
    /// </remarks>
    internal void EndCommand()
    {
        if (UsedReserveBytes > 0)
        {
            foreach (var (owner, _) in _changedOwners)
            {
                SetReserveUse(owner, GetReserveUse(owner));
            }
        }
        else if (_reserveUseByOwner.Count > 0)
        {
            Array.ForEach([.. _reserveUseByOwner.Values], use => _reserveUseByOwner.Remove(use.OwnerUserId));
        }

        ForgetChanges();
    }

    public override void FinishLoading() => ForgetChanges();

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(SetMemoryBudgetCommand.Definition, SetBudget);
        registry.AddResults(ExceededQuota.Definition);
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        ReserveUseRow[] rows = [.. _reserveUseByOwner.Values];
        parts.Add(new RowsSnapshotPart<BudgetRow>([_budget.Row]));
        parts.Add(new RowsSnapshotPart<ReserveUseRow>(rows, static (x, y) => x.OwnerUserId.CompareTo(y.OwnerUserId)));
    }

    public override bool CanRecordFollow(byte previousKind, byte kind) =>
        kind > previousKind || kind == ReserveUseRecordKind;

    public override bool TryLoadRecord(
        byte kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        if (kind == BudgetRecordKind)
        {
            _budget.Update(new BudgetRow((long)fields.ReadVarUInt64()));
            return MemoryBudget.IsValid(BudgetBytes);
        }

        var (owner, bytes) = (fields.ReadVarUInt64(), (long)fields.ReadVarUInt64());
        var isValid =
            kind == ReserveUseRecordKind
            && bytes is > 0 and <= StateSnapshot.MaxCounter
            && !_reserveUseByOwner.ContainsKey(owner);
        if (isValid)
        {
            SetReserveUse(owner, bytes);
        }

        return isValid;
    }

    private CommandResult SetBudget(SetMemoryBudgetCommand command, CommandContext context)
    {
        var bytes = command.OnlyIfLower ? Math.Min(BudgetBytes, command.Bytes) : command.Bytes;
        if (bytes == BudgetBytes)
        {
            return CommandResult.Ok();
        }

        // The reserve has moved. Attribute what is now in it to the owners, in proportion to their data.
        _budget.Update(new BudgetRow(bytes));
        foreach (var (owner, owned) in _usageByOwner)
        {
            var share = (Int128)Math.Max(0, UsedReserveBytes) * owned.BudgetedBytes / Math.Max(1, TotalUsedBytes);
            SetReserveUse(owner, (long)share);
        }

        ForgetChanges();
        return CommandResult.Ok();
    }

    private Usage GetOwned(AccessUser? user) => _usageByOwner.GetValueOrDefault(user?.Id ?? 0, NoUsage);

    /// <summary>Returns the limit that an admin has set for a user.</summary>
    private QuotaUsage GetOwnLimit(QuotaResource resource, AccessUser? user, QuotaPriority priority)
    {
        if (user is not { EffectiveQuotaPercent: < 100 and var percent })
        {
            return new QuotaUsage(long.MaxValue, long.MaxValue);
        }

        var count = _limits.GetMaxCount(resource) * percent / 100;
        var budgetBytes = BudgetBytes * percent / 100;
        return resource == QuotaResource.VoidReserve
            ? new QuotaUsage(count, MemoryBudget.GetVoidReserveBytes(budgetBytes))
            : new QuotaUsage(count, MemoryBudget.GetSingleUserLimit(priority, budgetBytes));
    }

    /// <summary>Returns a user's share of what the other users leave.</summary>
    private QuotaUsage GetSharedLimit(QuotaResource resource, AccessUser? user, Usage owned, QuotaPriority priority)
    {
        // A user leaves a twentieth of the available records and half of the available void reserve to the others.
        var others = _total.GetLimitedUsage(resource).Minus(owned.GetLimitedUsage(resource));
        var availableCount = Math.Max(0, _limits.GetMaxCount(resource) - others.RecordCount);
        var count = user is null ? availableCount : availableCount - (availableCount / 20);
        if (resource == QuotaResource.VoidReserve)
        {
            return new QuotaUsage(
                count,
                Math.Max(0, MemoryBudget.GetVoidReserveBytes(BudgetBytes) - others.MemoryBytes) / 2
            );
        }

        var freeBytes = GetFreeBytes(user?.Id ?? 0, priority);
        if (MemoryBudget.HasLowPriority(resource))
        {
            freeBytes = Math.Min(freeBytes, GetFreeBytes(LowPriorityOwner, QuotaPriority.Normal));
        }

        return new QuotaUsage(count, Math.Max(0, owned.BudgetedBytes + freeBytes));
    }

    /// <summary>
    /// Returns how much more an owner may add. The result is negative if the owner is above the limit.
    /// </summary>
    private long GetFreeBytes(ulong owner, QuotaPriority priority)
    {
        var takenBytes = GetReserveUse(owner);
        var unreservedFreeBytes = Math.Max(0, -UsedReserveBytes);
        var availableReserveBytes = Math.Max(0, BudgetBytes - TotalUsedBytes - unreservedFreeBytes + takenBytes);
        return unreservedFreeBytes + MemoryBudget.GetShareOfReserve(priority, availableReserveBytes) - takenBytes;
    }

    /// <summary>
    /// Returns how much an owner has taken from the reserve, including the current command's changes.
    /// </summary>
    private long GetReserveUse(ulong owner)
    {
        if (UsedReserveBytes <= 0 || !_usageByOwner.TryGetValue(owner, out var owned))
        {
            return 0;
        }

        var change = owned.BudgetedBytes - (owned.BytesBeforeCommand ?? owned.BudgetedBytes);
        var maxBytes = Math.Min(UsedReserveBytes, owned.BudgetedBytes);
        return Math.Max(0, Math.Min(_reserveUseByOwner.GetValueOrDefault(owner).Bytes + change, maxBytes));
    }

    private Usage GetForUpdate(ulong owner)
    {
        // A batch charges its user and the low-priority owner for each record. Find these two without a lookup.
        for (var i = Math.Max(0, _changedOwners.Count - 2); i < _changedOwners.Count; i++)
        {
            if (_changedOwners[i].Owner == owner)
            {
                return _changedOwners[i].Usage;
            }
        }

        if (!_usageByOwner.TryGetValue(owner, out var owned))
        {
            owned = new Usage();
            _usageByOwner.Add(owner, owned);
        }

        if (owned.BytesBeforeCommand is null)
        {
            owned.BytesBeforeCommand = owned.BudgetedBytes;
            _changedOwners.Add((owner, owned));
        }

        return owned;
    }

    private void SetReserveUse(ulong owner, long bytes)
    {
        if (bytes > 0)
        {
            _reserveUseByOwner.Set(owner, new ReserveUseRow(owner, bytes));
        }
        else
        {
            _reserveUseByOwner.Remove(owner);
        }
    }

    private void ForgetChanges()
    {
        foreach (var (owner, owned) in _changedOwners)
        {
            owned.BytesBeforeCommand = null;
            if (owned.IsEmpty)
            {
                _usageByOwner.Remove(owner);
            }
        }

        _changedOwners.Clear();
    }

    private readonly record struct ReserveUseRow(ulong OwnerUserId, long Bytes) : IStateRecord
    {
        public Charge Charge => Charge.None;

        public void WriteTo(ByteWriter writer)
        {
            writer.WriteByte(ReserveUseRecordKind);
            writer.WriteVarUInt64(OwnerUserId);
            writer.WriteVarUInt64((ulong)Bytes);
        }
    }

    private readonly record struct BudgetRow(long Bytes) : IStateRecord
    {
        public Charge Charge => Charge.None;

        public void WriteTo(ByteWriter writer)
        {
            writer.WriteByte(BudgetRecordKind);
            writer.WriteVarUInt64((ulong)Bytes);
        }
    }

    /// <summary>The usage of the cluster or of one owner.</summary>
    private sealed class Usage
    {
        private readonly QuotaUsage[] _byResource = new QuotaUsage[Resources.Length];

        /// <summary>The size of all data except the void reserve.</summary>
        public long BudgetedBytes { get; private set; }

        /// <summary>
        /// The value of <see cref="BudgetedBytes"/> before the current command, or null if it is unchanged.
        /// </summary>
        public long? BytesBeforeCommand { get; set; }

        public bool IsEmpty => BudgetedBytes == 0 && !_byResource.AsSpan().ContainsAnyExcept(default(QuotaUsage));

        public QuotaUsage this[QuotaResource resource] => _byResource[(int)resource];

        /// <summary>Returns the record count and the bytes that the limits of a resource are compared with.</summary>
        public QuotaUsage GetLimitedUsage(QuotaResource resource) =>
            resource == QuotaResource.VoidReserve
                ? this[resource]
                : this[resource] with
                {
                    MemoryBytes = BudgetedBytes,
                };

        public QuotaResource FindLargestResource() => Resources.MaxBy(resource => this[resource].MemoryBytes);

        public void Add(QuotaResource resource, QuotaUsage usage)
        {
            _byResource[(int)resource] = this[resource].Plus(usage);
            BudgetedBytes += resource == QuotaResource.VoidReserve ? 0 : usage.MemoryBytes;
        }
    }
}
