using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Server.Access;
using Ordo.Server.Runtime;
using Ordo.Shared;

namespace Ordo.Server.Admission;

/// <summary>A connection whose slot, memory and CPU time count against its owner's share. It is thread-safe.</summary>
/// <remarks>The owner is the client's address at first, and later its user. Get it from the features.</remarks>
internal sealed class AdmittedConnection : DelegatingConnection, IPeerAdmissionFeature
{
    /// <summary>The slot covers this much memory. Beyond it, a user is charged in steps of the same size.</summary>
    private const int FreeBytes = 32 * 1024;

    /// <summary>
    /// A pool evicts the oldest of its largest reservations. With steps this coarse, an ordinary first request is no
    /// larger than any other reservation, so it is evicted last.
    /// </summary>
    private const int AnonymousStepBytes = 256 * 1024;

    /// <summary>Enough turns for a TLS handshake and one request.</summary>
    private const int TurnsWhileNew = 10;

    /// <summary>With this many anonymous connections, an address moves to the queue for bursts.</summary>
    private const int BurstSize = 6;

    private readonly ConnectionContext _accepted;
    private readonly ConnectionAdmission _admission;
    private readonly Lock _lock = new();
    private FairPool.Reservation _slot;
    private FairPool.Reservation _memory;
    private Caller? _caller;
    private volatile InputFlow? _userInput;
    private long _heldBytes;
    private int _turnCount;
    private bool _hasSeveralUsers;
    private bool _isWatchingUser;
    private bool _isReleased;
    private bool _isEvicted;

    public AdmittedConnection(ConnectionContext accepted, ConnectionAdmission admission)
        : base(accepted)
    {
        _accepted = accepted;
        _admission = admission;
        Features.Set<IMemoryPoolFeature>(new MeteredMemoryPool(AddMemory));
        Features.Set<IPeerAdmissionFeature>(this);
        Features.Set(this);
        Transport = new DuplexPipe(new PacedReader(Transport.Input, this), Transport.Output);
        lock (_lock)
        {
            OpenReservations();
        }
    }

    public bool IsAnonymous => _userInput is null;

    public bool IsMember { get; private set; }

    public bool IsEvicted => Volatile.Read(ref _isEvicted) || _slot.IsEvicted;

    public InputFlow Input =>
        _userInput switch
        {
            { } user => user,
            _ when _turnCount == TurnsWhileNew => _admission.AnonymousInput,
            _ when _slot.OwnerSize >= BurstSize => _admission.BurstInput,
            _ => _admission.NewInput,
        };

    /// <summary>Makes the caller's user the owner, for as long as the caller's credentials are valid.</summary>
    /// <remarks>A caller without valid credentials never takes a connection away from a user.</remarks>
    public void AssignTo(Caller caller)
    {
        if (!IsAnonymous && caller.Principal == _caller!.Principal)
        {
            return;
        }

        lock (_lock)
        {
            var next = _admission.FindUserInput(caller);
            if (next is not null && next == _userInput)
            {
                _caller = caller;
                return;
            }

            var previous = _admission.FindUserInput(_caller);
            if (previous is not null && next is null)
            {
                return;
            }

            _hasSeveralUsers |= previous is not null && previous != next;
            _caller = caller;
        }

        UpdateOwner();
        if (!Interlocked.Exchange(ref _isWatchingUser, true))
        {
            // Kestrel's heartbeat runs once a second. The user may be revoked, or not yet be known to this member.
            Features.GetRequiredFeature<IConnectionHeartbeatFeature>().OnHeartbeat(_ => UpdateOwner(), this);
        }
    }

    public void AssignToMember()
    {
        IsMember = true;
        ReleaseReservations();
    }

    /// <summary>Counts memory that Kestrel has taken. A negative amount is memory that it has released.</summary>
    public void AddMemory(long bytes)
    {
        lock (_lock)
        {
            _heldBytes += bytes;
            ResizeMemoryReservation();
        }
    }

    public InputFlow.TurnAwaitable WaitForTurn()
    {
        _turnCount = Math.Min(_turnCount + 1, TurnsWhileNew);
        return Input.WaitForTurn();
    }

    public override async ValueTask DisposeAsync()
    {
        // This waits until the client has read all output. Until then, the connection can still be evicted.
        await _accepted.DisposeAsync();
        await base.DisposeAsync();
        ReleaseReservations();
    }

    private void UpdateOwner()
    {
        lock (_lock)
        {
            var user = _admission.FindUserInput(_caller);
            var owner = user is not null && _hasSeveralUsers ? _admission.ProxyInput : user;
            if (owner == _userInput || _isReleased || IsEvicted)
            {
                return;
            }

            _slot.Dispose();
            _memory.Dispose();
            _userInput = owner;
            OpenReservations();
        }
    }

    [MemberNotNull(nameof(_slot), nameof(_memory))]
    private void OpenReservations()
    {
        _slot = Open(IsAnonymous ? _admission.AnonymousSlots : _admission.UserSlots);
        _memory = Open(IsAnonymous ? _admission.AnonymousMemory : _admission.UserMemory);
        _slot.Add(1);
        ResizeMemoryReservation();
    }

    private FairPool.Reservation Open(FairPool pool)
    {
        var address = (RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
        var reservation = pool.Open(_userInput is { } user && !_hasSeveralUsers ? user : address);
        reservation.Evicted.UnsafeRegister(_ => Evict(pool), state: null);
        return reservation;
    }

    private void ResizeMemoryReservation()
    {
        var step = IsAnonymous ? AnonymousStepBytes : FreeBytes;
        var stepCount = (Math.Max(_heldBytes - FreeBytes, 0) + step - 1) / step;
        var growth = _isReleased ? 0 : (stepCount * step) - _memory.Size;
        if (growth > 0)
        {
            _memory.Add(growth);
        }
        else if (growth < 0)
        {
            _memory.Release(-growth);
        }
    }

    private void Evict(FairPool pool)
    {
        if (Interlocked.Exchange(ref _isEvicted, true))
        {
            return;
        }

        // Aborting closes the socket at once. The memory stays reserved until Kestrel has ended the connection.
        _admission.RecordEviction(this, pool);
        Abort();
        lock (_lock)
        {
            _slot.Dispose();
        }
    }

    private void ReleaseReservations()
    {
        lock (_lock)
        {
            _isReleased = true;
            _slot.Dispose();
            _memory.Dispose();
        }
    }
}
