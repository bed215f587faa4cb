using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Simulation;

namespace Ordo.Server.Backends.Etcd.Tests;

/// <summary>
/// What an etcd does for the members of a simulated world: it keeps keys, and has no majority now and then.
/// </summary>
internal sealed class SimulatedEtcd
{
    private static readonly TimeSpan LeaseFor = TimeSpan.FromSeconds(5);

    private readonly World _world;
    private readonly SeededRandom _random;
    private readonly Dictionary<string, StoredKey> _log = [];
    private readonly List<StoredKey> _puts = []; // As a watch tells them: those that overwrite, too.
    private readonly Dictionary<MemberId, MemberStatus> _statuses = [];
    private readonly Dictionary<MemberId, long> _covered = [];
    private Connection? _holder;
    private Instant _heldUntil;
    private long _clockMs;
    private Instant _silentUntil = new(0);

    public SimulatedEtcd(ulong seed, SeedProfile profile)
    {
        _world = new World(seed, profile, carrier: (process, recovered) => new Connection(this, process, recovered));
        _random = _world.RandomFor("etcd");
        for (
            var at = TimeSpan.FromSeconds(2);
            at < TimeSpan.FromSeconds(48);
            at += _random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15))
        )
        {
            _world.Events.After(at, () =>
                _silentUntil =
                    _world.Events.Now + _random.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(2))
            );
        }
    }

    /// <summary>The world with its members.</summary>
    public World World => _world;

    /// <summary>How many keys were removed because all snapshots cover them.</summary>
    public long Trimmed { get; private set; }

    private long Revision { get; set; } = 7;

    /// <summary>How many puts arrived when their key had been written already.</summary>
    public long Overwritten { get; private set; }

    /// <summary>
    /// Lets something reach etcd, and its answer come back. One of both may be lost, or there is no majority: then it
    /// is tried again.
    /// </summary>
    private void Ask(MemberProcess process, Func<Action> ask) => process.Later(_world.ClientDelay(), () =>
        {
            var isSilent = _world.Events.Now < _silentUntil;
            var answer = isSilent ? null : ask();
            if (answer is not null && !_random.Chance(0.02))
            {
                process.Later(_world.ClientDelay() + _random.Between(TimeSpan.Zero, _world.Profile.Flush.Max), answer);
            }
            else
            {
                process.Later(_random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(500)), () =>
                    Ask(process, ask)
                );
            }
        });

    private void Put(string name, ReadOnlyMemory<byte> value)
    {
        Revision += 1 + _random.Below(3); // Others write, too.
        var before = _log.GetValueOrDefault(name);
        _puts.Add(_log[name] = new StoredKey(name, before?.Created ?? Revision, Revision, value));
        Overwritten += before is null ? 0 : 1;
    }

    private KeysRead Read(List<KeyRange> ranges) =>
        new(
            Revision,
            [
                .. _log.Values.Where(key =>
                    ranges.Exists(range =>
                        string.CompareOrdinal(range.From, key.Name) <= 0
                        && string.CompareOrdinal(key.Name, range.Before) < 0
                    )
                ),
            ]
        );

    /// <summary>Removes what all durable snapshots cover; a name that is gone is new again.</summary>
    private void Trim()
    {
        var floor = _world.Members.Min(member => _covered.GetValueOrDefault(member));
        Trimmed += _puts.Where(put => put.Created < floor).Count(put => _log.Remove(put.Name));
        _puts.RemoveAll(put => put.Created < floor);
    }

    /// <summary>The way of one member's process to etcd, as <see cref="EtcdCarrier"/> is in production.</summary>
    private sealed class Connection : Simulation.ICarrier
    {
        private static readonly TimeSpan BeatEvery = TimeSpan.FromMilliseconds(50); // The shortest time-out of an election is 80 ms here.

        private readonly SimulatedEtcd _etcd;
        private readonly MemberProcess _process;
        private readonly EtcdLeader _leader;
        private readonly HashSet<Hello> _greeted = [];
        private long _read;

        public Connection(SimulatedEtcd etcd, MemberProcess process, Recovered recovered)
        {
            (_etcd, _process) = (etcd, process);
            _leader = new EtcdLeader(process.Self, recovered);
            _read = _leader.Revision - 1;
            process.Post(
                new GreetedInput(
                    process.HelloTo(Formation.Carrier) with
                    {
                        From = Formation.Carrier,
                        Level = int.MaxValue,
                    }
                )
            );
            _etcd.Ask(process, Register);
        }

        public void Send(PeerMessage message)
        {
            _leader.Receive(message);
            Tell();
            Pump();
            if (message is MemberStatus status)
            {
                _etcd._statuses[_process.Self] = status;
            }

            if (_leader.TakeReads() is { Count: > 0 } reads)
            {
                var lacking = _leader.Lacking();
                _etcd.Ask(_process, () =>
                {
                    var found = _etcd.Read(lacking);
                    return () =>
                    {
                        _leader.Confirm(found, reads);
                        Tell();
                    };
                });
            }
        }

        public void Saved(Raft.LogIndex index) => _leader.Saved(index);

        /// <summary>What its snapshot ends with must stay, and must still be there.</summary>
        private Action Register()
        {
            _etcd._covered[_process.Id] = _leader.Revision;
            _etcd._clockMs = _etcd._clockMs > 0 ? _etcd._clockMs : _process.Host.Clock.WallMs(_etcd._world.Events.Now);
            if (!_leader.GoesOnWith(_etcd._puts.Find(put => put.Created >= _leader.Revision)))
            {
                throw new Violation(
                    "EtcdIsWhole",
                    $"M{_process.Id} does not find what it had last, at revision {_leader.Revision}"
                );
            }

            return () =>
            {
                Beat();
                Watch();
                Tend();
            };
        }

        /// <summary>
        /// Some of what is new, or all of it, a moment later: watches lag, break, and go on where they were.
        /// </summary>
        private void Watch()
        {
            var most = _etcd._random.Chance(0.5) ? int.MaxValue : _etcd._random.Below(5);
            var news = _etcd._puts.Skip(_etcd._puts.FindLastIndex(put => put.Changed <= _read) + 1).Take(most).ToList();
            _leader.Deliver(news, _process.Now);
            _read = news.LastOrDefault()?.Changed ?? _read;
            Tell();
            Pump();
            _process.Later(
                _etcd._random.Between(
                    TimeSpan.FromMicroseconds(100),
                    TimeSpan.FromMilliseconds(_etcd._random.Chance(0.02) ? 1000 : 5)
                ),
                Watch
            );
        }

        private void Pump()
        {
            if (_leader.TakeBatch(_process.Now) is not var (name, value))
            {
                return;
            }

            if (_etcd._random.Chance(0.05))
            {
                // The first try hangs somewhere, and may outlive the second, the key, and the process.
                _etcd._world.Events.After(_etcd._random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(8)), () =>
                    _etcd.Put(name, value)
                );
            }

            _etcd.Ask(_process, () =>
            {
                _etcd.Put(name, value);
                return () =>
                {
                    _leader.Stored();
                    Pump();
                };
            });
        }

        private void Beat() => _etcd.Ask(_process, () => () =>
                {
                    _leader.Beat();
                    Tell();
                    _process.Later(BeatEvery, Beat);
                });

        /// <summary>
        /// Whoever holds the lease makes the age; and members hear of each other, and tell what may go.
        /// </summary>
        private void Tend() => _etcd.Ask(_process, () =>
            {
                var now = _etcd._world.Events.Now;
                if (_etcd._holder == this || now >= _etcd._heldUntil)
                {
                    (_etcd._holder, _etcd._heldUntil) = (this, now + LeaseFor);
                }

                var holds = _etcd._holder == this;
                var (clockMs, askedAt) = (_etcd._clockMs, _process.Now);
                _etcd._covered[_process.Id] = Math.Max(_etcd._covered[_process.Id], _leader.Covered);
                _etcd.Trim();
                return () =>
                {
                    _leader.Age.Hear(clockMs, askedAt, _process.Now);
                    if (holds && _etcd._clockMs == clockMs && _leader.Age.At(_process.Now) is { } age)
                    {
                        _leader.Age.Hear(_etcd._clockMs = age, _process.Now, _process.Now);
                    }

                    foreach (var (other, status) in _etcd._statuses.Where(other => other.Key != _process.Self))
                    {
                        _process.Post(new PeerInput(other, status));
                    }

                    foreach (
                        var other in _etcd
                            ._world.Hosts.Where(host => host.Id != _process.Id && host.Process is not null)
                            .Select(host => host.Process!.HelloTo(_process.Self))
                            .Where(_greeted.Add)
                    )
                    {
                        _process.Post(new GreetedInput(other));
                    }

                    Pump();
                    _process.Later(TimeSpan.FromSeconds(1), Tend);
                };
            });

        private void Tell()
        {
            _leader.Messages.ForEach(message => _process.Post(new PeerInput(Formation.Carrier, message)));
            _leader.Messages.Clear();
        }
    }
}
