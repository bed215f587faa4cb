using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The locks. Each has up to a fixed number of holders, and a first-in, first-out queue of waiters.</summary>
/// <remarks>
/// <para>The command that frees a lock also grants it to the next waiter. A lock therefore has waiters only while it
/// has its maximum number of holders, and a new request cannot overtake the queue.</para>
/// <para>The command that ends a lease also removes the lease from all queues, so a lock is never granted to a lease
/// that ended while it waited. Jepsen's analysis of etcd 3.4.3 describes what happens without this rule.</para>
/// <para>A holder that ends before its <see cref="LockClaim.HoldUntilMs"/> leaves a reservation in its place. Unlike a
/// lease, a reservation is measured in cluster time, so a leader change does not start it again. It also ends when
/// its owner is deleted.</para>
/// </remarks>
internal sealed class LockTable(ModuleServices services, LeaseTable leases)
    : StateModule,
        ILocksView,
        ILeaseObserver,
        ILockFenceView
{
    private readonly SortedNameMap<LockState> _locks = new();
    private readonly Dictionary<ulong, Dictionary<string, LinkedListNode<LockClaim>>> _claimsByLease = [];

    /// <summary>The reservations of all locks, in the order in which they end.</summary>
    private readonly SortedSet<LinkedListNode<LockClaim>> _reservations = new(
        Comparer<LinkedListNode<LockClaim>>.Create(
            static (x, y) =>
                (x.Value.HoldUntilMs, x.Value.QueuePosition).CompareTo((y.Value.HoldUntilMs, y.Value.QueuePosition))
        )
    );

    /// <summary>How many reservations belong to deleted users. Sweeps remove them in batches.</summary>
    private int _orphanCount;

    public override string SectionName => "locks";

    public int Count => _locks.Count;

    public long? NextSweepAtMs => _orphanCount > 0 ? 0 : _reservations.Min?.Value.HoldUntilMs;

    public LockDescription? Find(string name) => _locks.TryGet(name, out var state) ? Describe(state) : null;

    public IEnumerable<LockDescription> EnumerateAfter(string after) => _locks.EnumerateAfter(after).Select(Describe);

    public LockClaim? FindClaim(string name, ulong leaseId) => FindNode(name, leaseId)?.Value;

    public int CountClaims(ulong leaseId) => _claimsByLease.GetValueOrDefault(leaseId)?.Count ?? 0;

    int ILeaseObserver.CountRecords(ulong leaseId) => CountClaims(leaseId);

    public bool IsHeld(CommandFence fence) =>
        _locks.TryGet(fence.LockName, out var state)
        && state.Holders.Any(holder => holder.Token == fence.Token && HasValidLease(holder));

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(AcquireLockCommand.Definition, Acquire);
        registry.AddCommand(ReleaseLockCommand.Definition, Release);
        registry.AddCommand(WithdrawLockClaimCommand.Definition, Withdraw);
        registry.AddCommand(SweepLocksCommand.Definition, (_, context) => Sweep(context));
        registry.AddCommand(DeleteLockReservationsCommand.Definition, DeleteReservations);
        registry.AddResults(ClaimedLock.Definition, SettingMismatch.Definition);
        registry.AddView<ILocksView>(this);
        registry.AddView<ILockFenceView>(this);
        leases.AddObserver(this);
        services.Access.UserDeleted += CountOrphans;
    }

    /// <summary>Removes the lease from all queues. The locks that it holds stay blocked until it is removed.</summary>
    public void OnLeaseRevoked(ulong leaseId, CommandContext context)
    {
        services.Work.CountRecords(CountClaims(leaseId));
        foreach (var node in CopyClaimsOf(leaseId))
        {
            if (node.Value.IsGranted)
            {
                context.Emit(new LockHoldersChanged(node.Value.LockName));
            }
            else
            {
                Vacate(node, context);
            }
        }
    }

    public void OnLeaseRemoved(ulong leaseId, CommandContext context)
    {
        services.Work.CountRecords(CountClaims(leaseId));
        foreach (var node in CopyClaimsOf(leaseId))
        {
            EndClaim(node, context);
        }
    }

    public override AuditRecord? DescribeChange(Command command, CommandContext context) =>
        command is DeleteLockReservationsCommand delete
            ? AuditRecord.Create("lock.delete-reservations", delete.LockName)
            : null;

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        var claims = new LockClaim[services.Quotas.GetUsage(QuotaResource.Locks).RecordCount];
        var count = 0;
        foreach (var state in _locks.Values)
        {
            state.Holders.CopyTo(claims, count);
            state.Waiters.CopyTo(claims, count + state.Holders.Count);
            count += state.Holders.Count + state.Waiters.Count;
        }

        parts.Add(new RowsSnapshotPart<LockClaim>(claims, Compare));

        static int Compare(LockClaim x, LockClaim y) =>
            x.LockName == y.LockName
                ? x.QueuePosition.CompareTo(y.QueuePosition)
                : string.CompareOrdinal(x.LockName, y.LockName);
    }

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context)
    {
        var claim = LockClaim.Read(ref fields);
        var isValid =
            kind == LockClaim.RecordKind
            && !fields.HasFailed
            && (LockRules.ValidateName(claim.LockName) ?? LockRules.ValidateLimit(claim.Limit)) is null
            && LockRules.ValidateValue(claim.Value) is null
            && services.Quotas.GetUsage(QuotaResource.Locks).RecordCount < services.Limits.MaxLockClaims
            && claim.QueuePosition <= claim.RequestPosition
            && Math.Max(claim.RequestPosition, claim.Token) <= context.LogPosition
            && LockRules.ValidateHoldAtLeast(claim.HoldAtLeastMs) is null
            && claim.GrantedAtMs >= 0
            && claim.GrantedAtMs <= context.ClusterTimeMs
            && (claim.IsReservation ? !_reservations.Contains(new(claim)) : HasLeaseOfOwner(claim))
            && (claim.IsGranted || HasValidLease(claim))
            && FindNode(claim.LockName, claim.LeaseId) is null
            && (_locks.TryGet(claim.LockName, out var state) ? state.CanAppend(claim) : claim.IsGranted);
        if (isValid)
        {
            Add(claim);
        }

        return isValid;
    }

    /// <remarks>A lease can get its owner after it has made a claim. See <see cref="ResumeLeaseCommand"/>.</remarks>
    private bool HasLeaseOfOwner(LockClaim claim) =>
        leases.Find(claim.LeaseId) is { } lease && (claim.OwnerUserId == 0 || claim.OwnerUserId == lease.OwnerUserId);

    private CommandResult Acquire(AcquireLockCommand command, CommandContext context)
    {
        if (!leases.TryFindUsable(command.LeaseId, context, out var lease))
        {
            return LeaseTable.NotFound;
        }

        // A lock without waiters is free as soon as a reservation ends, even before the next sweep.
        if (NextSweepAtMs <= context.ClusterTimeMs)
        {
            RemoveEndedReservation(command.LockName, context);
        }

        if (
            _locks.TryGet(command.LockName, out var state)
            && SettingMismatch.Find(ResourceSetting.Limit, state.Limit, command.Limit) is { } mismatch
        )
        {
            return mismatch.ToResult();
        }

        var existing = FindNode(command.LockName, lease.Id);
        var mustWait = state is { IsFull: true } && existing is not { Value.IsGranted: true };
        if (mustWait && !command.Enqueue)
        {
            return CommandResult.FromStatus(CommandStatus.LockHeld);
        }

        var position = context.LogPosition;
        if (existing is not null)
        {
            var holdAtLeastMs = Math.Max(existing.Value.HoldAtLeastMs, command.HoldAtLeastMs);
            RowList<LockClaim>.Update(
                existing,
                existing.Value with
                {
                    RequestPosition = position,
                    HoldAtLeastMs = holdAtLeastMs,
                }
            );
            if (mustWait)
            {
                context.Emit(new LockWaiterChanged(command.LockName, lease.Id));
            }

            return CommandResult.Ok(new ClaimedLock(existing.Value.Token, position));
        }

        if (CountClaims(lease.Id) >= LockRules.MaxClaimsPerLease)
        {
            return CommandResult.Transient(CommandStatus.TooManyLockClaims);
        }

        var claim = new LockClaim(
            command.LockName,
            lease.Id,
            lease.OwnerUserId,
            command.Limit,
            command.Value,
            QueuePosition: position,
            RequestPosition: position,
            Token: mustWait ? 0 : position
        )
        {
            HoldAtLeastMs = command.HoldAtLeastMs,
            GrantedAtMs = mustWait ? 0 : context.ClusterTimeMs,
        };
        if (services.Quotas.CheckQuota(QuotaResource.Locks, context.User, claim.Footprint) is { } rejection)
        {
            return rejection;
        }

        Add(claim);
        if (claim.IsGranted)
        {
            context.Emit(new LockHoldersChanged(claim.LockName));
        }

        return CommandResult.Ok(new ClaimedLock(claim.Token, position));
    }

    private CommandResult Release(ReleaseLockCommand command, CommandContext context)
    {
        if (!leases.TryFindUsable(command.LeaseId, context, out _))
        {
            return LeaseTable.NotFound;
        }

        if (FindNode(command.LockName, command.LeaseId) is not { } node)
        {
            return CommandResult.FromStatus(CommandStatus.LockNotHeld);
        }

        EndClaim(node, context);
        return CommandResult.Ok();
    }

    /// <remarks>This leaves no reservation, because the client has never learned of a grant.</remarks>
    private CommandResult Withdraw(WithdrawLockClaimCommand command, CommandContext context)
    {
        if (
            FindNode(command.LockName, command.LeaseId) is { } node
            && node.Value.RequestPosition == command.RequestPosition
        )
        {
            Vacate(node, context);
        }

        return CommandResult.Ok();
    }

    private CommandResult Sweep(CommandContext context)
    {
        // Orphans can be anywhere in the index, whereas the other ended reservations are at its start.
        services.Work.CountScan(_orphanCount > 0 ? _reservations.Count : 0);
        var ended =
            _orphanCount > 0
                ? _reservations.Where(node => HasHoldEnded(node.Value, context))
                : _reservations.TakeWhile(node => HasHoldEnded(node.Value, context));
        RemoveReservations([.. ended.Take(LockRules.MaxReservationsPerSweep)], context);
        return CommandResult.Ok();
    }

    private CommandResult DeleteReservations(DeleteLockReservationsCommand command, CommandContext context)
    {
        // Mark all reservations as ended, so that the next sweep removes those that this command has to leave.
        var reservations = CopyReservationsOf(command.LockName);
        foreach (var node in reservations)
        {
            Reindex(node, node.Value with { HoldAtLeastMs = 0 });
        }

        RemoveReservations(reservations, context);
        return CommandResult.Ok(hasChanged: reservations.Count > 0);
    }

    /// <summary>Frees one place of a lock for the first waiter, or else for the current request.</summary>
    private void RemoveEndedReservation(string name, CommandContext context)
    {
        if (CopyReservationsOf(name).Find(node => HasHoldEnded(node.Value, context)) is { } ended)
        {
            Vacate(ended, context);
        }
    }

    /// <remarks>
    /// A token is a log position, so one command may grant each lock only once. After a grant, the other reservations
    /// of that lock are left for the next sweep.
    /// </remarks>
    private void RemoveReservations(List<LinkedListNode<LockClaim>> reservations, CommandContext context)
    {
        foreach (var node in reservations)
        {
            var newestHolder = node.List!.Last!.Value;
            if (newestHolder.Token != context.LogPosition)
            {
                Vacate(node, context);
            }
        }
    }

    /// <summary>Removes a claim, or turns it into a reservation if the lock must stay taken.</summary>
    private void EndClaim(LinkedListNode<LockClaim> node, CommandContext context)
    {
        var claim = node.Value;
        if (claim.IsGranted && !HasHoldEnded(claim, context))
        {
            Reindex(node, claim with { LeaseId = 0 });
            context.Emit(new LockHoldersChanged(claim.LockName));
        }
        else
        {
            Vacate(node, context);
        }
    }

    private void Vacate(LinkedListNode<LockClaim> node, CommandContext context)
    {
        var claim = node.Value;
        RowList<LockClaim>.Delete(node);
        RemoveFromIndex(node);
        if (!claim.IsGranted)
        {
            context.Emit(new LockWaiterChanged(claim.LockName, claim.LeaseId));
            return;
        }

        context.Emit(new LockHoldersChanged(claim.LockName));
        _locks.TryGet(claim.LockName, out var state);
        if (state!.Waiters.First is { } next)
        {
            GrantToWaiter(state, next, context);
        }
        else if (state.Holders.Count == 0)
        {
            _locks.Remove(claim.LockName);
        }
    }

    private void GrantToWaiter(LockState state, LinkedListNode<LockClaim> waiter, CommandContext context)
    {
        if (!HasValidLease(waiter.Value))
        {
            throw new InvalidOperationException(
                $"Lease {waiter.Value.LeaseId} has ended, but is still in the queue of the lock '{state.Name}'."
            );
        }

        state.Holders.MoveToEnd(waiter);
        RowList<LockClaim>.Update(
            waiter,
            waiter.Value with
            {
                Token = context.LogPosition,
                GrantedAtMs = context.ClusterTimeMs,
            }
        );
        context.Emit(new LockWaiterChanged(state.Name, waiter.Value.LeaseId));
    }

    private void Add(in LockClaim claim)
    {
        if (!_locks.TryGet(claim.LockName, out var state))
        {
            state = new LockState(services.Tracker, claim.LockName, claim.Limit);
            _locks.Add(claim.LockName, state);
        }

        var list = claim.IsGranted ? state.Holders : state.Waiters;
        AddToIndex(list.Append(claim));
    }

    /// <summary>Updates the lease or the end of a claim, by which it is indexed.</summary>
    private void Reindex(LinkedListNode<LockClaim> node, in LockClaim claim)
    {
        RemoveFromIndex(node);
        RowList<LockClaim>.Update(node, claim);
        AddToIndex(node);
    }

    private void AddToIndex(LinkedListNode<LockClaim> node)
    {
        var claim = node.Value;
        if (claim.IsReservation)
        {
            _reservations.Add(node);
            _orphanCount += IsOrphan(claim) ? 1 : 0;
            return;
        }

        if (!_claimsByLease.TryGetValue(claim.LeaseId, out var claimsOfLease))
        {
            claimsOfLease = [];
            _claimsByLease.Add(claim.LeaseId, claimsOfLease);
        }

        claimsOfLease.Add(claim.LockName, node);
    }

    private void RemoveFromIndex(LinkedListNode<LockClaim> node)
    {
        var claim = node.Value;
        if (claim.IsReservation)
        {
            _reservations.Remove(node);
            _orphanCount -= IsOrphan(claim) ? 1 : 0;
            return;
        }

        var claimsOfLease = _claimsByLease[claim.LeaseId];
        claimsOfLease.Remove(claim.LockName);
        if (claimsOfLease.Count == 0)
        {
            _claimsByLease.Remove(claim.LeaseId);
        }
        else if (claimsOfLease.Count < claimsOfLease.Capacity / 4)
        {
            claimsOfLease.TrimExcess(); // The quota does not account for unused capacity.
        }
    }

    private LinkedListNode<LockClaim>? FindNode(string name, ulong leaseId) =>
        _claimsByLease.GetValueOrDefault(leaseId)?.GetValueOrDefault(name);

    /// <summary>Returns the claims of a lease. They are sorted so that all members emit events in one order.</summary>
    private LinkedListNode<LockClaim>[] CopyClaimsOf(ulong leaseId) =>
        _claimsByLease.TryGetValue(leaseId, out var claims)
            ? [.. claims.Values.OrderBy(node => node.Value.QueuePosition)]
            : [];

    private List<LinkedListNode<LockClaim>> CopyReservationsOf(string name)
    {
        List<LinkedListNode<LockClaim>> reservations = [];
        var first = _locks.TryGet(name, out var state) ? state.Holders.First : null;
        for (var node = first; node is not null; node = node.Next)
        {
            services.Work.CountScan(1);
            if (node.Value.IsReservation)
            {
                reservations.Add(node);
            }
        }

        return reservations;
    }

    private void CountOrphans()
    {
        services.Work.CountScan(_reservations.Count);
        _orphanCount = _reservations.Count(node => IsOrphan(node.Value));
    }

    private bool IsOrphan(LockClaim claim) => services.Access.IsDeleted(claim.OwnerUserId);

    private bool HasHoldEnded(LockClaim claim, CommandContext context) =>
        claim.HoldUntilMs <= context.ClusterTimeMs || IsOrphan(claim);

    private bool HasValidLease(LockClaim claim) => leases.Find(claim.LeaseId) is { IsRevoked: false };

    private LockDescription Describe(LockState state)
    {
        var holders = state.Holders.Where(HasValidLease).ToList();
        var reservations = state.Holders.Where(claim => claim.IsReservation).ToList();
        var revokedCount = state.Holders.Count - holders.Count - reservations.Count;
        return new LockDescription(
            state.Name,
            state.Limit,
            holders,
            revokedCount,
            reservations,
            state.Waiters,
            state.Waiters.Count
        );
    }

    private sealed class LockState(RecordTracker tracker, string name, int limit)
    {
        public string Name => name;

        public int Limit => limit;

        public RowList<LockClaim> Holders { get; } = new(tracker);

        public RowList<LockClaim> Waiters { get; } = new(tracker);

        public bool IsFull => Holders.Count >= limit;

        /// <summary>Returns whether a claim from a snapshot may follow the claims that have been loaded.</summary>
        public bool CanAppend(in LockClaim claim) =>
            claim.Limit == limit
            && claim.IsGranted != IsFull
            && claim.QueuePosition > (Waiters.Last ?? Holders.Last)!.Value.QueuePosition;
    }
}
