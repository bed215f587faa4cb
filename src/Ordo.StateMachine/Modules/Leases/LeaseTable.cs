using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The leases (Gray and Cheriton, "Leases", SOSP 1989).</summary>
/// <remarks>
/// This module uses no clock. Members measure the TTLs, and propose an <see cref="ExpireLeaseCommand"/> when one has
/// passed. If an expiry races with a renewal, their order in the log decides.
/// </remarks>
internal sealed class LeaseTable(ModuleServices services) : StateModule, ILeasesView
{
    private readonly RowTable<ulong, LeaseState> _leasesById = new(services.Tracker);
    private readonly SortedSet<ulong> _sortedIds = [];
    private readonly List<ILeaseObserver> _observers = [];

    public static CommandResult NotFound => CommandResult.FromStatus(CommandStatus.LeaseNotFound);

    public override string SectionName => "leases";

    public int Count => _leasesById.Count;

    public void AddObserver(ILeaseObserver observer) => _observers.Add(observer);

    public LeaseState? Find(ulong id) => _leasesById.TryGetValue(id, out var lease) ? lease : null;

    public long EstimateWorkToEnd(ulong id) =>
        CommandWork.IndexChange * (1 + _observers.Sum(observer => observer.CountRecords(id)));

    public IEnumerable<LeaseState> EnumerateAfter(ulong after) =>
        _sortedIds.GetViewBetween(after, ulong.MaxValue).Where(id => id != after).Select(_leasesById.GetValueOrDefault);

    /// <summary>Finds a lease that has not ended and that belongs to the sender of the command.</summary>
    public bool TryFindUsable(ulong id, CommandContext context, out LeaseState lease) =>
        _leasesById.TryGetValue(id, out lease) && !lease.IsRevoked && lease.OwnerUserId == context.OwnerUserId;

    /// <summary>
    /// Checks that the sender may use a lease for a write, and counts the write. Returns null or a rejection.
    /// </summary>
    /// <param name="write">The write's place in its connection, or null if the sender needs no order.</param>
    public CommandResult? AcceptWrite(ulong id, ConnectionWrite? write, CommandContext context)
    {
        if (!TryFindUsable(id, context, out var lease))
        {
            return NotFound;
        }

        if (write is null)
        {
            return null;
        }

        if (write != lease.LastWrite.GetNext())
        {
            return CommandResult.FromStatus(CommandStatus.StaleConnection);
        }

        Replace(lease with { LastWrite = write.Value });
        return null;
    }

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(CreateLeaseCommand.Definition, (command, context) =>
            Grant(context.LogPosition, command.TtlMs, command.PasswordHash, context)
        );
        registry.AddCommand(GrantLeaseWithIdCommand.Definition, (command, context) =>
            Grant(command.LeaseId, command.TtlMs, command.PasswordHash, context)
        );
        registry.AddCommand(RenewLeasesCommand.Definition, Renew);
        registry.AddCommand(ResumeLeaseCommand.Definition, Resume);
        registry.AddCommand(DeleteLeaseCommand.Definition, Close);
        registry.AddCommand(RevokeLeaseCommand.Definition, (command, context) => Revoke(command.LeaseId, context));
        registry.AddCommand(ExpireLeaseCommand.Definition, Expire);
        registry.AddResults(GrantedLease.Definition, RenewedLeases.Definition);
        registry.AddView<ILeasesView>(this);
    }

    /// <summary>Revokes all leases, because the old cluster may have ended any of them after the backup.</summary>
    public override void OnRestore(CommandContext context, long backupTimeMs)
    {
        foreach (var id in _sortedIds.ToArray())
        {
            Revoke(id, context);
        }
    }

    /// <remarks>Deleting one's own lease is routine, so only the deletion of another user's is recorded.</remarks>
    public override AuditRecord? DescribeChange(Command command, CommandContext context) =>
        command switch
        {
            RevokeLeaseCommand revoke => AuditRecord.Create("lease.revoke", $"{revoke.LeaseId}"),
            DeleteLeaseCommand delete
                when context.User is { } user && Find(delete.LeaseId) is { } lease && lease.OwnerUserId != user.Id =>
                AuditRecord.Create("lease.delete", $"{delete.LeaseId}"),
            _ => null,
        };

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) =>
        parts.Add(new RowsSnapshotPart<LeaseState>([.. _leasesById.Values], static (x, y) => x.Id.CompareTo(y.Id)));

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context)
    {
        var lease = LeaseState.Read(ref fields);
        var isValid =
            kind == LeaseState.RecordKind
            && !fields.HasFailed
            && Count < services.Limits.MaxLeases
            && lease.Id > _sortedIds.Max
            && (lease.Id <= lease.RenewalPosition || LeaseRules.ValidateRandomId(lease.Id) is null)
            && lease.RenewalPosition <= context.LogPosition
            && lease.PasswordHash.Length is 0 or LeaseRules.PasswordHashLength
            && LeaseRules.ValidateTtl(lease.TtlMs) is null;
        if (isValid)
        {
            Add(lease);
        }

        return isValid;
    }

    private CommandResult Grant(ulong id, long ttlMs, ReadOnlyMemory<byte> passwordHash, CommandContext context)
    {
        if (_leasesById.ContainsKey(id))
        {
            return CommandResult.FromStatus(CommandStatus.StaleConnection);
        }

        if (services.Quotas.CheckQuota(QuotaResource.Leases, context.User, LeaseState.Footprint) is { } rejection)
        {
            return rejection;
        }

        Add(
            new LeaseState(id, context.OwnerUserId, ttlMs, context.LogPosition)
            {
                PasswordHash = passwordHash,
                LastWrite = new ConnectionWrite(context.LogPosition, Number: 0),
            }
        );
        context.Emit(new LeaseChanged(id));
        return CommandResult.Ok(new GrantedLease(id));
    }

    private CommandResult Renew(RenewLeasesCommand command, CommandContext context)
    {
        var ttlsMs = new long[command.LeaseIds.Count];
        for (var i = 0; i < ttlsMs.Length; i++)
        {
            if (TryFindUsable(command.LeaseIds[i], context, out var lease))
            {
                RestartTtl(lease, context);
                ttlsMs[i] = lease.TtlMs;
            }
        }

        return CommandResult.Ok(new RenewedLeases(ttlsMs));
    }

    private CommandResult Resume(ResumeLeaseCommand command, CommandContext context)
    {
        if (Find(command.LeaseId) is not { } lease || !lease.CanBeResumedWith(command.PasswordHash.Span))
        {
            return NotFound;
        }

        if (command.PreviousConnectionId != 0 && command.PreviousConnectionId != lease.LastWrite.ConnectionId)
        {
            return CommandResult.FromStatus(CommandStatus.StaleConnection);
        }

        if (context.User is { } user && user.Id != lease.OwnerUserId)
        {
            if (lease.OwnerUserId != 0)
            {
                return NotFound;
            }

            if (
                services.Quotas.CheckGrowth(QuotaResource.Leases, user, LeaseState.Footprint, clusterGrowth: default) is
                { } rejection
            )
            {
                return rejection;
            }

            lease = lease with { OwnerUserId = user.Id };
        }

        var newConnection = new ConnectionWrite(context.LogPosition, Number: 0);
        RestartTtl(lease with { TtlMs = command.TtlMs, LastWrite = newConnection }, context);
        return CommandResult.Ok();
    }

    private CommandResult Close(DeleteLeaseCommand command, CommandContext context)
    {
        if (command.ConnectionWrite is { } write && AcceptWrite(command.LeaseId, write, context) is { } rejection)
        {
            return rejection;
        }

        if (TryFindUsable(command.LeaseId, context, out var lease))
        {
            Remove(lease, context);
            return CommandResult.Ok();
        }

        return context.HasAdminPermissionOn("") ? Revoke(command.LeaseId, context) : NotFound;
    }

    private CommandResult Revoke(ulong id, CommandContext context)
    {
        if (Find(id) is not { IsRevoked: false } lease)
        {
            return NotFound;
        }

        RestartTtl(lease with { IsRevoked = true }, context);
        _observers.ForEach(observer => observer.OnLeaseRevoked(id, context));
        return CommandResult.Ok();
    }

    private CommandResult Expire(ExpireLeaseCommand command, CommandContext context)
    {
        if (Find(command.LeaseId) is { } lease && lease.RenewalPosition == command.RenewalPosition)
        {
            Remove(lease, context);
        }

        return CommandResult.Ok();
    }

    private void Add(in LeaseState lease)
    {
        _leasesById.Set(lease.Id, lease);
        _sortedIds.Add(lease.Id);
    }

    private void RestartTtl(in LeaseState lease, CommandContext context)
    {
        Replace(lease with { RenewalPosition = context.LogPosition });
        context.Emit(new LeaseChanged(lease.Id));
    }

    private void Replace(in LeaseState lease) => _leasesById.Set(lease.Id, lease);

    private void Remove(LeaseState lease, CommandContext context)
    {
        _leasesById.Remove(lease.Id);
        _sortedIds.Remove(lease.Id);
        context.Emit(new LeaseChanged(lease.Id));
        _observers.ForEach(observer => observer.OnLeaseRemoved(lease.Id, context));
    }
}
