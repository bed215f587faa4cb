using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Ordo.Shared;

namespace Ordo.Server.FlowControl;

/// <summary>A connection whose slots and CPU time count against its owner's share. It is thread-safe.</summary>
/// <remarks>
/// The owner is the client's address at first, and then the first user who authenticates on the connection. Get this
/// object from the connection's features.
/// </remarks>
internal sealed class LimitedConnection : DelegatingConnection
{
    /// <summary>An address loses its priority while its anonymous connections hold this many slots.</summary>
    private const int BurstSize = 6;

    /// <summary>Enough for a TLS handshake and the first request.</summary>
    private static readonly TimeSpan MaxHandshakeCost = TimeSpan.FromMilliseconds(10);

    private readonly ConnectionContext _accepted;
    private readonly ConnectionLimiter _limiter;
    private readonly long _bytesPerSlot;
    private readonly Lock _lock = new();
    private FairPool.Reservation _slots;
    private volatile UserFlows _flows;
    private TimeSpan _inputCost;
    private long _heldBytes;

    public LimitedConnection(ConnectionContext accepted, ConnectionLimiter limiter)
        : base(accepted)
    {
        _accepted = accepted;
        _limiter = limiter;
        _bytesPerSlot = limiter.BytesPerSlot;
        _flows = limiter.Anonymous;
        Features.Set<IMemoryPoolFeature>(new MeteredMemoryPool(AddMemory));
        Features.Set(this);
        Transport = new DuplexPipe(new PacedReader(Transport.Input, this), Transport.Output);
        ReserveSlots(limiter.AnonymousSlots, (RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None);
    }

    public bool IsAnonymous => _flows == _limiter.Anonymous;

    public bool IsMember { get; private set; }

    public bool IsEvicted => _slots.IsEvicted;

    /// <remarks>
    /// A handshake waits neither behind connections that keep sending without authenticating, nor behind a burst of
    /// handshakes from another address.
    /// </remarks>
    public Flow InputFlow
    {
        get
        {
            if (!IsAnonymous || _inputCost >= MaxHandshakeCost)
            {
                return _flows.Input;
            }

            return _slots.OwnerSize < BurstSize ? _flows.Priority : _flows.Ordinary;
        }
    }

    /// <summary>Makes a user the owner, unless the connection already belongs to one.</summary>
    public void AssignTo(UserFlows flows)
    {
        lock (_lock)
        {
            if (IsAnonymous && flows != _flows && !IsEvicted && !_slots.IsDisposed)
            {
                _flows = flows;
                _slots.Dispose();
                ReserveSlots(_limiter.UserSlots, flows);
            }
        }
    }

    /// <summary>Exempts the connection from eviction and pacing. The caller must keep only one per member.</summary>
    public void AssignToMember()
    {
        IsMember = true;
        _slots.Dispose();
    }

    /// <summary>Charges the estimated CPU time of processing some input. Only the reader may call this.</summary>
    public void AddInputCost(TimeSpan cost)
    {
        InputFlow.AddDebt(cost);
        _inputCost += cost;
    }

    /// <summary>Counts memory that Kestrel has taken. A negative amount is memory that it has released.</summary>
    public void AddMemory(long bytes)
    {
        lock (_lock)
        {
            _heldBytes += bytes;
            if (!_slots.IsDisposed)
            {
                ResizeSlots();
            }
        }
    }

    public override async ValueTask DisposeAsync()
    {
        // This waits until the client has read all output. Until then, the connection can still be evicted.
        await _accepted.DisposeAsync();
        await base.DisposeAsync();
        lock (_lock)
        {
            _slots.Dispose();
        }
    }

    [MemberNotNull(nameof(_slots))]
    private void ReserveSlots(FairPool pool, object owner)
    {
        _slots = pool.Open(owner);
        _slots.Evicted.UnsafeRegister(_ => _limiter.CloseEvicted(this), state: null);
        ResizeSlots();
    }

    private void ResizeSlots()
    {
        var growth = 1 + (_heldBytes / _bytesPerSlot) - _slots.Size;
        if (growth > 0)
        {
            _limiter.UpdateCapacities();
            _slots.Add(growth);
        }
        else if (growth < 0)
        {
            _slots.Release(-growth);
        }
    }
}
