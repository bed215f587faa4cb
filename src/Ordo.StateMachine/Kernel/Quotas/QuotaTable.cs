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
/// <para>A snapshot stores the budget, but not the usage. Loading the records recomputes it.</para>
/// </remarks>
internal sealed class QuotaTable : StateModule, IQuotasView
{
    /// <summary>The kind of the snapshot record that stores the budget. This module writes no other record.</summary>
    public const byte BudgetRecordKind = 1;

    private static readonly QuotaResource[] Resources = Enum.GetValues<QuotaResource>();
    private static readonly Usage NoUsage = new();

    private readonly IncrementalStateHash _contentHash;
    private readonly StateLimits _limits;
    private readonly Usage _total = new();
    private readonly Dictionary<ulong, Usage> _usageByOwner = [];
    private BudgetRow _budget = new(MemoryBudget.DefaultBytes);

    internal QuotaTable(IncrementalStateHash contentHash, StateLimits limits)
    {
        _contentHash = contentHash;
        _limits = limits;
        _contentHash.Add(_budget);
    }

    public override string SectionName => "quotas";

    public long BudgetBytes => _budget.Bytes;

    public long TotalUsedBytes => _total.BudgetedBytes;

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
    internal CommandResult? CheckGrowth(
        QuotaResource resource,
        AccessUser? user,
        QuotaUsage ownGrowth,
        QuotaUsage clusterGrowth,
        QuotaPriority? priority = null
    )
    {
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

    /// <summary>Adds new records to the usage of the cluster and of their owner.</summary>
    /// <param name="owner">The <see cref="AccessUser.Id"/> of the owner, or 0 if there is none.</param>
    internal void AddUsage(QuotaResource resource, ulong owner, QuotaUsage usage)
    {
        if (!_usageByOwner.TryGetValue(owner, out var owned))
        {
            _usageByOwner.Add(owner, owned = new Usage());
        }

        _total.Add(resource, usage);
        owned.Add(resource, usage);
        if (owned.IsEmpty)
        {
            _usageByOwner.Remove(owner);
        }
    }

    /// <summary>Subtracts removed records from the usage of the cluster and of their owner.</summary>
    internal void SubtractUsage(QuotaResource resource, ulong owner, QuotaUsage usage) =>
        AddUsage(resource, owner, default(QuotaUsage).Minus(usage));

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(SetMemoryBudgetCommand.Definition, SetBudget);
        registry.AddResults(ExceededQuota.Definition);
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) =>
        parts.Add(new RowsSnapshotPart<BudgetRow>([_budget]));

    public override bool CanRecordFollow(byte previousKind, byte kind) => kind > previousKind;

    public override bool TryLoadRecord(
        byte kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        _contentHash.ReplaceRecordAndUpdateHash(ref _budget, new BudgetRow((long)fields.ReadVarUInt64()));
        return kind == BudgetRecordKind && !fields.HasFailed && MemoryBudget.IsValid(BudgetBytes);
    }

    private CommandResult SetBudget(SetMemoryBudgetCommand command, CommandContext context)
    {
        var bytes = command.OnlyIfLower ? Math.Min(BudgetBytes, command.Bytes) : command.Bytes;
        _contentHash.ReplaceRecordAndUpdateHash(ref _budget, new BudgetRow(bytes));
        return CommandResult.Ok();
    }

    private Usage GetOwned(AccessUser? user) => _usageByOwner.GetValueOrDefault(user?.Id ?? 0, NoUsage);

    /// <summary>Returns the limit that an admin has set for a user. It does not apply to the void reserve.</summary>
    private QuotaUsage GetOwnLimit(QuotaResource resource, AccessUser? user, QuotaPriority priority)
    {
        if (user is not { EffectiveQuotaPercent: < 100 and var percent } || resource == QuotaResource.VoidReserve)
        {
            return new QuotaUsage(long.MaxValue, long.MaxValue);
        }

        var bytes = BudgetBytes * percent / 100;
        var count = _limits.GetMaxCount(resource) * percent / 100;
        return new QuotaUsage(count, MemoryBudget.GetLimit(priority, bytes, availableBytes: bytes));
    }

    /// <summary>Returns a user's share of what the other users leave.</summary>
    private QuotaUsage GetSharedLimit(QuotaResource resource, AccessUser? user, Usage owned, QuotaPriority priority)
    {
        var others = _total.GetLimitedUsage(resource).Minus(owned.GetLimitedUsage(resource));
        var bytes = resource == QuotaResource.VoidReserve ? MemoryBudget.GetVoidReserveBytes(BudgetBytes) : BudgetBytes;
        var availableCount = Math.Max(0, _limits.GetMaxCount(resource) - others.RecordCount);
        return new QuotaUsage(
            user is null ? availableCount : MemoryBudget.GetFairShare(availableCount),
            MemoryBudget.GetLimit(priority, bytes, Math.Max(0, bytes - others.MemoryBytes))
        );
    }

    private readonly record struct BudgetRow(long Bytes) : IStateRecord
    {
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
