namespace Ordo.Server.FlowControl;

/// <summary>Shares a limited resource, such as memory, between owners. It is thread-safe.</summary>
/// <remarks>
/// <para>
/// While the resource is plentiful, any owner may use what is free. Once it is scarce, an owner can grow only up to its
/// max-min fair share (Bertsekas and Gallager, "Data Networks", section 6.5.2).
/// </para>
/// <para>
/// An owner who came first may never give anything back. If the pool overflows, it therefore evicts reservations of
/// the owner who holds the most, like the buffer stealing in McKenney, "Stochastic Fairness Queueing", INFOCOM 1990.
/// New work is rejected somewhat before the pool is full, so an ordinary overload evicts nothing.
/// </para>
/// </remarks>
internal sealed class FairPool(long capacity)
{
    /// <summary>How often a holder that waits for its share tries again.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();

    /// <summary>The owners that have open reservations.</summary>
    private readonly Dictionary<object, Account> _accountsByOwner = [];

    private long _openedAccountCount;
    private long _held;

    /// <summary>The part of <see cref="_held"/> whose holders have been evicted, but have not ended yet.</summary>
    private long _evicted;

    public long Capacity { get; private set; } = capacity;

    /// <summary>Whether the newest of equally large reservations is evicted first, instead of the oldest.</summary>
    public bool EvictsNewest { get; init; }

    public long Held => Volatile.Read(ref _held);

    public long RejectionCount { get; private set; }

    public long EvictionCount { get; private set; }

    private bool IsOverflowing => _held - _evicted > Capacity;

    /// <summary>Changes the capacity, and evicts what no longer fits.</summary>
    public void SetCapacity(long capacity)
    {
        lock (_lock)
        {
            Capacity = capacity;
            while (IsOverflowing)
            {
                FindLargest().Evict();
            }
        }
    }

    /// <summary>Opens an empty reservation. Reservations with equal owners share one fair share.</summary>
    public Reservation Open(object owner)
    {
        lock (_lock)
        {
            if (!_accountsByOwner.TryGetValue(owner, out var account))
            {
                _accountsByOwner[owner] = account = new Account(owner, _openedAccountCount++);
            }

            return new Reservation(this, account);
        }
    }

    /// <summary>Returns whether an account may grow so that one of its reservations reaches a size.</summary>
    private bool CanGrow(Account account, long growth, long reservationSize)
    {
        // Large reservations are rejected first, so that an owner's bulk transfers do not block its small requests.
        var isLarge = reservationSize > Capacity / 256;
        var limit = isLarge ? Capacity / 4 * 3 : Capacity / 8 * 7;
        if (_held + growth <= limit)
        {
            return true;
        }

        // The account is within its fair share if everything would fit once no other account held more.
        var wanted = account.Held + growth;
        var total = growth;
        foreach (var other in _accountsByOwner.Values)
        {
            total += Math.Min(other.Held, wanted);
        }

        return total <= limit;
    }

    /// <summary>Finds the largest reservation of the largest account.</summary>
    private Reservation FindLargest()
    {
        var largest = _accountsByOwner.Values.MaxBy(account => (account.Held - account.Evicted, -account.Number))!;
        var candidates = (EvictsNewest ? largest.Reservations.Reverse() : largest.Reservations).Where(reservation =>
            !reservation.IsEvicted
        );

        // Most connections have the same size, so a flood of anonymous connections needs no full scan.
        return candidates.FirstOrDefault(reservation => reservation.Size == largest.PeakReservationSize)
            ?? candidates.MaxBy(reservation => reservation.Size)!;
    }

    internal sealed class Account(object owner, long number)
    {
        public object Owner => owner;

        /// <summary>Older accounts have lower numbers.</summary>
        public long Number => number;

        public LinkedList<Reservation> Reservations { get; } = [];

        public long Held { get; set; }

        public long Evicted { get; set; }

        public long PeakReservationSize { get; set; }
    }

    /// <summary>What one call or connection holds. Disposing of it releases everything.</summary>
    /// <remarks>All public methods may be called from any thread, and have no effect after disposal.</remarks>
    internal sealed class Reservation : IDisposable
    {
        private readonly FairPool _pool;
        private readonly Account _account;
        private readonly LinkedListNode<Reservation> _node;
#pragma warning disable CA2213 // Disposing could drop callbacks that CancelAsync has yet to run. There is no timer.
        private readonly CancellationTokenSource _eviction = new();
#pragma warning restore CA2213

        public Reservation(FairPool pool, Account account)
        {
            _pool = pool;
            _account = account;
            _node = account.Reservations.AddLast(this);
        }

        public long Size { get; private set; }

        /// <summary>What all reservations of the same owner hold together.</summary>
        public long OwnerSize => _account.Held;

        /// <summary>Canceled when the holder must end. The callbacks run on the thread pool.</summary>
        public CancellationToken Evicted => _eviction.Token;

        public bool IsEvicted => _eviction.IsCancellationRequested;

        public bool IsDisposed => _node.List is null;

        /// <summary>Reserves for work that has not begun. Returns false if the owner has used up its share.</summary>
        public bool TryAdd(long amount)
        {
            lock (_pool._lock)
            {
                if (IsEvicted || !_pool.CanGrow(_account, amount, Size + amount))
                {
                    _pool.RejectionCount++;
                    return false;
                }

                Grow(amount);
                return true;
            }
        }

        /// <summary>Waits until <see cref="TryAdd"/> succeeds. The caller must hold nothing uncounted.</summary>
        /// <exception cref="OperationCanceledException">The wait was canceled, or the holder was evicted.</exception>
        public async ValueTask AddAsync(long amount, TimeProvider clock, CancellationToken cancellation)
        {
            while (!TryAdd(amount))
            {
                Evicted.ThrowIfCancellationRequested();
                await Task.Delay(RetryInterval, clock, cancellation);
            }
        }

        /// <summary>Counts something that cannot be rejected. This can evict any reservation, even this one.</summary>
        public void Add(long amount)
        {
            lock (_pool._lock)
            {
                Grow(amount);
            }
        }

        public void Release(long amount)
        {
            lock (_pool._lock)
            {
                Resize(-amount);
            }
        }

        public void Dispose()
        {
            lock (_pool._lock)
            {
                if (IsDisposed)
                {
                    return;
                }

                Resize(-Size);
                _account.Reservations.Remove(_node);
                if (_account.Reservations.Count == 0)
                {
                    _pool._accountsByOwner.Remove(_account.Owner);
                }
            }
        }

        private void Grow(long amount)
        {
            Resize(amount);
            while (_pool.IsOverflowing)
            {
                // Evicted holders need a moment to end. An owner must not add new ones faster than that.
                var outpacesEvictions = _account.Evicted > _pool.Capacity / 2 && !IsEvicted;
                var victim = outpacesEvictions ? this : _pool.FindLargest();
                victim.Evict();
            }
        }

        private void Resize(long change)
        {
            if (IsDisposed)
            {
                return;
            }

            Size += change;
            _account.PeakReservationSize = Math.Max(_account.PeakReservationSize, Size);
            _account.Held += change;
            _pool._held += change;
            if (IsEvicted)
            {
                _account.Evicted += change;
                _pool._evicted += change;
            }
        }

        /// <summary>Only the pool calls this method, under its lock.</summary>
        internal void Evict()
        {
            _account.Evicted += Size;
            _pool._evicted += Size;
            _pool.EvictionCount++;
            _ = _eviction.CancelAsync();
        }
    }
}
