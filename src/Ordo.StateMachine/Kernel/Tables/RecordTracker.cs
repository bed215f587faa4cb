using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Keeps the content hash and the quota usage in step with the records of the state.</summary>
/// <remarks>
/// <para>Only tables, such as <see cref="RowTable{TKey, TRow}"/>, report changes to a tracker. A module passes its
/// tracker to the tables that it creates.</para>
/// <para>The content hash is the sum of the hashes of all records, modulo 2⁶⁴, so it does not depend on their order.
/// When a single record is changed or removed, its hash is recomputed from memory and subtracted. If that memory was
/// corrupted, an error stays in the sum. The next full recomputation detects it, even though the record is gone.</para>
/// </remarks>
internal sealed class RecordTracker
{
    private readonly Totals _totals;
    private readonly Scope? _scope;

    public RecordTracker()
        : this(new Totals(), scope: null, hashSeed: 0) { }

    private RecordTracker(Totals totals, Scope? scope, ulong hashSeed) =>
        (_totals, _scope, HashSeed) = (totals, scope, hashSeed);

    public ulong ContentHash => _totals.ContentHash;

    /// <summary>The seed that makes equal records of different resources hash differently.</summary>
    public ulong HashSeed { get; }

    /// <summary>The work meter of the state. It belongs here because every change passes through a tracker.</summary>
    public WorkMeter Work => _totals.Work;

    /// <summary>Returns a <see cref="HashSeed"/> for a name that is unique among all modules.</summary>
    public static ulong ComputeHashSeed(string name) => Hash64.Compute(Encoding.ASCII.GetBytes(name));

    public void ReportChargesTo(Action<QuotaResource, ulong, QuotaUsage> handler) => _totals.OnCharge = handler;

    /// <summary>
    /// Creates a tracker for the records of one resource. It keeps separate totals of their hashes and charges, so that
    /// <see cref="DeleteScope"/> can subtract all of the records at once.
    /// </summary>
    /// <remarks>Scopes do not nest.</remarks>
    public RecordTracker CreateScope(ulong hashSeed) => new(_totals, new Scope(), hashSeed);

    /// <summary>Removes all records of a scope without reading them. Its tables must not change afterward.</summary>
    public void DeleteScope()
    {
        var scope = _scope ?? throw new InvalidOperationException("The tracker of the whole state cannot be deleted.");
        AddHash(0 - scope.HashSum);
        foreach (var charge in scope.CopyCharges())
        {
            Work.CountRecords(1);
            AddCharge(charge, factor: -1);
        }
    }

    public void Add<TRow>(TRow row)
        where TRow : IStateRecord
    {
        AddHash(HashRow(ref row));
        AddCharge(row.Charge);
    }

    public void Remove<TRow>(TRow row)
        where TRow : IStateRecord
    {
        AddHash(0 - HashRow(ref row));
        AddCharge(row.Charge, factor: -1);
    }

    public void Replace<TRow>(ref TRow row, in TRow next)
        where TRow : IStateRecord
    {
        var previousCharge = row.Charge;
        var previousHash = HashRow(ref row);
        row = next;
        Work.CountRecords(1);
        AddHash(HashRow(ref row) - previousHash);
        if (row.Charge != previousCharge)
        {
            AddCharge(previousCharge, factor: -1);
            AddCharge(row.Charge);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong Hash(ReadOnlySpan<byte> record)
    {
        Work.CountBytes(record.Length);
        return Hash64.Compute(record, HashSeed);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void AddHash(ulong change)
    {
        Work.CountRecords(1);
        _totals.ContentHash += change;
        _scope?.HashSum += change;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void AddCharge(in Charge charge, int factor = 1)
    {
        if (charge == Charge.None)
        {
            return;
        }

        var usage = charge.Usage.Times(factor);
        _totals.OnCharge?.Invoke(charge.Resource, charge.OwnerUserId, usage);
        _scope?.Add(charge.Resource, charge.OwnerUserId, usage);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ulong HashRow<TRow>(ref TRow row)
        where TRow : IStateRecord
    {
        var scratch = _totals.Scratch;
        scratch.Clear();
        row.WriteTo(scratch);
        return Hash(scratch.WrittenSpan);
    }

    /// <summary>What all trackers of one state share.</summary>
    private sealed class Totals
    {
        public ulong ContentHash { get; set; }

        public Action<QuotaResource, ulong, QuotaUsage>? OnCharge { get; set; }

        public WorkMeter Work { get; } = new();

        public ByteWriter Scratch { get; } = new();
    }

    private sealed class Scope
    {
        private Dictionary<(QuotaResource Resource, ulong Owner), Charge>? _settled;

        /// <summary>
        /// The sum of the latest charges, which all have the same resource and owner. It is moved to the dictionary
        /// only when a charge for another resource or owner arrives, so most charges need no lookup.
        /// </summary>
        private QuotaUsage _recentUsage;
        private (QuotaResource Resource, ulong Owner) _recentKey;

        public ulong HashSum { get; set; }

        public void Add(QuotaResource resource, ulong owner, QuotaUsage usage)
        {
            if ((resource, owner) != _recentKey)
            {
                Settle();
                _recentKey = (resource, owner);
            }

            _recentUsage = _recentUsage.Plus(usage);
        }

        /// <summary>
        /// Returns the total for each resource and owner. Totals of zero are left out, so the result is the same
        /// whichever records were added and removed on the way.
        /// </summary>
        public Charge[] CopyCharges()
        {
            Settle();
            return _settled is null ? [] : [.. _settled.Values];
        }

        private void Settle()
        {
            var usage =
                _settled?.Remove(_recentKey, out var earlier) == true ? earlier.Usage.Plus(_recentUsage) : _recentUsage;
            if (usage != default)
            {
                _settled ??= [];
                _settled.Add(_recentKey, new Charge(_recentKey.Resource, _recentKey.Owner, usage));
            }

            _recentUsage = default;
        }
    }
}
