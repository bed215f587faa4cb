using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Shares the bytes of one budget among the users, by the rules of <see cref="MemoryBudget"/>.</summary>
/// <remarks>
/// A snapshot stores the size, and how much each user has taken from the reserve. It does not store the usage, because
/// loading the records recomputes that.
/// </remarks>
internal sealed class Budget(RecordTracker tracker, BudgetKind kind, long initialBytes) : IBudgetView
{
    /// <summary>
    /// The ID of an imaginary owner who is also charged for all low-priority data. That owner is limited like one user,
    /// so that even many users together cannot fill the reserve with such data.
    /// </summary>
    private const ulong LowPriorityOwner = ulong.MaxValue;

    private readonly StoredRow<SizeRow> _size = new(tracker, new SizeRow(kind, initialBytes));
    private readonly Dictionary<ulong, Account> _accountsByOwner = [];

    /// <summary>How much each owner had taken from the reserve when the last command ended. No value is 0.</summary>
    private readonly RowTable<ulong, ReserveUseRow> _reserveUseByOwner = new(tracker);

    /// <summary>The accounts that have changed since the last command ended.</summary>
    private readonly List<Account> _changedAccounts = [];

    public BudgetKind Kind => kind;

    public long Bytes => _size.Row.Bytes;

    public long UsedBytes { get; private set; }

    /// <summary>How much of the reserve is in use. It is negative while space below the reserve is free.</summary>
    public long UsedReserveBytes => UsedBytes - MemoryBudget.GetUnreservedBytes(Bytes);

    public long GetUsedBytes(AccessUser? user) => _accountsByOwner.GetValueOrDefault(user?.Id ?? 0)?.Bytes ?? 0;

    public long GetMaxBytes(QuotaResource resource, AccessUser? user)
    {
        var priority = MemoryBudget.GetPriority(resource);
        return Math.Min(
            GetLimit(QuotaScope.User, resource, user, priority),
            GetLimit(QuotaScope.Cluster, resource, user, priority)
        );
    }

    /// <summary>Returns the limit that an admin has set for a user, or the user's share of what others leave.</summary>
    public long GetLimit(QuotaScope scope, QuotaResource resource, AccessUser? user, QuotaPriority priority)
    {
        if (scope == QuotaScope.User)
        {
            return user is { EffectiveQuotaPercent: < 100 and var percent }
                ? MemoryBudget.GetSingleUserLimit(priority, Bytes * percent / 100)
                : long.MaxValue;
        }

        var freeBytes = GetFreeBytes(user?.Id ?? 0, priority);
        if (MemoryBudget.HasLowPriority(resource))
        {
            freeBytes = Math.Min(freeBytes, GetFreeBytes(LowPriorityOwner, QuotaPriority.Normal));
        }

        return Math.Max(0, GetUsedBytes(user) + freeBytes);
    }

    public void AddUsage(QuotaResource resource, ulong owner, long bytes)
    {
        if (bytes == 0)
        {
            return;
        }

        UsedBytes += bytes;
        GetForUpdate(owner).Bytes += bytes;
        if (MemoryBudget.HasLowPriority(resource))
        {
            GetForUpdate(LowPriorityOwner).Bytes += bytes;
        }
    }

    /// <summary>Records how much of the reserve the current command has taken or returned.</summary>
    /// <remarks>
    /// This happens once per command, because members may refund the same records in different groups and orders.
    /// </remarks>
    public void EndCommand()
    {
        if (UsedReserveBytes > 0)
        {
            foreach (var account in _changedAccounts)
            {
                SetReserveUse(account.Owner, GetReserveUse(account.Owner));
            }
        }
        else if (_reserveUseByOwner.Count > 0)
        {
            Array.ForEach([.. _reserveUseByOwner.Values], use => _reserveUseByOwner.Remove(use.OwnerUserId));
        }

        ForgetChanges();
    }

    public void ForgetChanges()
    {
        foreach (var account in _changedAccounts)
        {
            account.BytesBeforeCommand = null;
            if (account.Bytes == 0)
            {
                _accountsByOwner.Remove(account.Owner);
            }
        }

        _changedAccounts.Clear();
    }

    public void Resize(long bytes, bool onlyIfLower)
    {
        if (bytes == Bytes || (onlyIfLower && bytes > Bytes))
        {
            return;
        }

        // The reserve has moved. Attribute what is now in it to the owners, in proportion to their data.
        _size.Update(new SizeRow(kind, bytes));
        foreach (var (owner, account) in _accountsByOwner)
        {
            var share = (Int128)Math.Max(0, UsedReserveBytes) * account.Bytes / Math.Max(1, UsedBytes);
            SetReserveUse(owner, (long)share);
        }

        ForgetChanges();
    }

    public void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        ReserveUseRow[] rows = [.. _reserveUseByOwner.Values];
        parts.Add(new RowsSnapshotPart<SizeRow>([_size.Row]));
        parts.Add(new RowsSnapshotPart<ReserveUseRow>(rows, static (x, y) => x.OwnerUserId.CompareTo(y.OwnerUserId)));
    }

    /// <summary>Loads the size from a snapshot, and returns it.</summary>
    public long LoadSize(ref ByteReader fields)
    {
        _size.Update(new SizeRow(kind, (long)fields.ReadVarUInt64()));
        return Bytes;
    }

    public bool TryLoadReserveUse(ref ByteReader fields)
    {
        var (owner, bytes) = (fields.ReadVarUInt64(), (long)fields.ReadVarUInt64());
        var isValid = bytes is > 0 and <= StateSnapshot.MaxCounter && !_reserveUseByOwner.ContainsKey(owner);
        SetReserveUse(owner, bytes);
        return isValid;
    }

    /// <summary>Returns how much more an owner may add. It is negative if the owner is above the limit.</summary>
    private long GetFreeBytes(ulong owner, QuotaPriority priority)
    {
        var takenBytes = GetReserveUse(owner);
        var unreservedFreeBytes = Math.Max(0, -UsedReserveBytes);
        var availableReserveBytes = Math.Max(0, Bytes - UsedBytes - unreservedFreeBytes + takenBytes);
        return unreservedFreeBytes + MemoryBudget.GetShareOfReserve(priority, availableReserveBytes) - takenBytes;
    }

    /// <summary>Returns how much an owner has taken from the reserve, including the current command.</summary>
    private long GetReserveUse(ulong owner)
    {
        if (UsedReserveBytes <= 0 || !_accountsByOwner.TryGetValue(owner, out var account))
        {
            return 0;
        }

        var change = account.Bytes - (account.BytesBeforeCommand ?? account.Bytes);
        var maxBytes = Math.Min(UsedReserveBytes, account.Bytes);
        return Math.Max(0, Math.Min(_reserveUseByOwner.GetValueOrDefault(owner).Bytes + change, maxBytes));
    }

    private Account GetForUpdate(ulong owner)
    {
        if (!_accountsByOwner.TryGetValue(owner, out var account))
        {
            account = new Account(owner);
            _accountsByOwner.Add(owner, account);
        }

        if (account.BytesBeforeCommand is null)
        {
            account.BytesBeforeCommand = account.Bytes;
            _changedAccounts.Add(account);
        }

        return account;
    }

    private void SetReserveUse(ulong owner, long bytes)
    {
        if (bytes > 0)
        {
            _reserveUseByOwner.Set(owner, new ReserveUseRow(kind, owner, bytes));
        }
        else
        {
            _reserveUseByOwner.Remove(owner);
        }
    }

    private sealed class Account(ulong owner)
    {
        public ulong Owner => owner;

        public long Bytes { get; set; }

        /// <summary>The value of <see cref="Bytes"/> before the current command, or null if it is unchanged.</summary>
        public long? BytesBeforeCommand { get; set; }
    }

    private readonly record struct SizeRow(BudgetKind Kind, long Bytes) : IStateRecord
    {
        public Charge Charge => Charge.None;

        public void WriteTo(ByteWriter writer)
        {
            writer.WriteByte(
                (byte)(Kind == BudgetKind.Memory ? QuotaRecordKind.MemoryBudget : QuotaRecordKind.DiskBudget)
            );
            writer.WriteVarUInt64((ulong)Bytes);
        }
    }

    private readonly record struct ReserveUseRow(BudgetKind Kind, ulong OwnerUserId, long Bytes) : IStateRecord
    {
        public Charge Charge => Charge.None;

        public void WriteTo(ByteWriter writer)
        {
            writer.WriteByte(
                (byte)(Kind == BudgetKind.Memory ? QuotaRecordKind.MemoryReserveUse : QuotaRecordKind.DiskReserveUse)
            );
            writer.WriteVarUInt64(OwnerUserId);
            writer.WriteVarUInt64((ulong)Bytes);
        }
    }
}
