using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;
using Ordo.Storage.RocksDb;

namespace Ordo.Server.Tests.Runtime;

/// <summary>
/// Gives RocksDB and the reference store the same random history, and compares their reads. Each history has the fault
/// once at every kind of step, in random order. Only the timing of RocksDB's compactions does not follow from the seed.
/// </summary>
public sealed class RocksDbRandomHistoryTests
{
    public enum Fault
    {
        FullDisk,
        IoError,
        Crash,
    }

    [Theory]
    [InlineData(Fault.FullDisk)]
    [InlineData(Fault.IoError)]
    [InlineData(Fault.Crash)]
    public async Task Reads_match_the_reference_store_with_a_fault_at_each_step(Fault fault)
    {
        var seedCount = TestRun.ChooseCount(usual: TestRun.Tier == TestTier.Default ? 1 : 3, exhaustive: 40);
        foreach (var seed in TestSeed.GetSeeds(fixedCount: 0, seedCount))
        {
            using var history = new RandomHistory(new SeededRandom((3 * seed) + (ulong)fault), fault);
            try
            {
                await history.RunAsync();
            }
            catch (Exception failure)
            {
                throw new InvalidOperationException($"Seed {seed} fails in the round of {history.Step}.", failure);
            }
        }
    }

    private sealed class RandomHistory(SeededRandom random, Fault fault) : IDisposable
    {
        /// <summary>The scope of the expiring keys. It is never trimmed or deleted.</summary>
        private const ulong KeyScope = 1;

        private static readonly string[] StepsOfOpening =
        [
            nameof(RocksDbStep.CreateDirectory),
            nameof(RocksDbStep.ImportFile),
            nameof(RocksDbStep.Open),
            nameof(RocksDbStep.OpenReadOnly),
            nameof(RocksDbStep.EnableCompaction),
        ];

        private readonly RocksDbDriver _driver = new();
        private readonly SnapshotStore _referenceSnapshots = SnapshotStore.Open(new MemoryDisk(), default);

        /// <summary>The stamps of each scope that exists. The last one is the offset of its next message.</summary>
        private readonly SortedDictionary<ulong, List<long>> _stampsByScope = [];

        /// <summary>What the reference store retained after each tail.</summary>
        private readonly List<(HistoryRetention Retention, List<string> Items)> _versions = [];
        private IHistoryStore _reference = null!;

        public string Step { get; private set; } = "the first snapshot";

        private HistoryRetention Retention => _versions[^1].Retention;

        public async Task RunAsync()
        {
            _reference = SimpleHistoryStore.Open(_referenceSnapshots, []);
            AddTail();
            _driver.Save(CancellationToken.None);
            foreach (var step in SteppedDisk.AllSteps.OrderBy(_ => random.NextUInt64()).ToList())
            {
                // Most steps occur several times in a snapshot, but the number varies.
                Step = step;
                Assert.True(TryInjectFault(skipCount: random.Next(6)) || TryInjectFault(skipCount: 0));
                CompareReads();
                await ContinueWithoutFaultsAsync();
                CompareReads();
            }

            _driver.Save(CancellationToken.None);
            Restart(_driver.Disk);
            CompareReads();
        }

        public void Dispose()
        {
            _driver.Dispose();
            _reference.Dispose();
        }

        private static bool IsRetained(HistoryRetention retention, HistoryTable table, HistoryItem item) =>
            retention.IsRetained(table, item.Key.Scope, item.Stamp);

        private static IEnumerable<string> Describe(
            HistoryRetention retention,
            HistoryTable table,
            IEnumerable<HistoryItem> items
        ) =>
            items
                .Where(item => IsRetained(retention, table, item))
                .Select(item => $"{table} {item.Key} {item.Stamp} {Hash64.Compute(item.Value.Span)}");

        private static List<string> DescribeAll(HistoryRetention retention, IHistoryReader reader) =>
            [.. RocksDbDriver.Tables.SelectMany(table => Describe(retention, table, reader.ReadAll(table)))];

        /// <summary>Restarts or saves with a fault, and returns whether the step occurred often enough.</summary>
        private bool TryInjectFault(int skipCount)
        {
            var isOpening = StepsOfOpening.Contains(Step);
            var isRestart = isOpening && random.NextBool(0.5);
            AddTail();
            if (isOpening && !isRestart)
            {
                _driver.FailSave();
            }

            var hasOccurred = false;
            SteppedDisk? crashedDisk = null;
            _driver.Disk.OnAnyStep = OnStep;
            var failure = Record.Exception(() =>
            {
                if (isRestart)
                {
                    _driver.Restart();
                }
                else
                {
                    _driver.Save(CancellationToken.None);
                }
            });
            _driver.Disk.OnAnyStep = null;

            Assert.Equal(GetExpectedFailure(hasOccurred, isRestart), failure?.GetType());
            if (crashedDisk is not null || (isRestart && failure is not null))
            {
                Restart(crashedDisk ?? _driver.Disk);
            }

            return hasOccurred;

            void OnStep(string step)
            {
                if (step == nameof(RocksDbStep.Open) && Step == nameof(RocksDbStep.OpenReadOnly))
                {
                    throw new DiskFullException("test");
                }

                if (step != Step || skipCount-- != 0)
                {
                    return;
                }

                hasOccurred = true;
                if (!isRestart)
                {
                    CompareReads(); // The event loop reads while a snapshot is saved.
                }

                crashedDisk = fault switch
                {
                    Fault.FullDisk => throw RocksDbApi.CreateException("IO error: No space left on device"),
                    Fault.IoError => throw RocksDbApi.CreateException("IO error: While fsync: Input/output error"),
                    _ => _driver.CopyDisk(),
                };
            }
        }

        private Type? GetExpectedFailure(bool hasOccurred, bool isRestart)
        {
            if (hasOccurred && fault == Fault.IoError)
            {
                return typeof(IOException);
            }

            var isFull = hasOccurred && fault == Fault.FullDisk;
            var isReadOnly = isFull
                ? Step is nameof(RocksDbStep.Open) or nameof(RocksDbStep.EnableCompaction)
                : Step is nameof(RocksDbStep.OpenReadOnly);
            var hasFailed = isReadOnly ? !isRestart : isFull;
            return hasFailed ? typeof(DiskFullException) : null;
        }

        private async Task ContinueWithoutFaultsAsync()
        {
            if (random.NextBool(0.6))
            {
                AddTail();
                _driver.Save(CancellationToken.None);
            }

            // A rewrite that is not awaited overlaps the next save or restart.
            var isUrgent = random.NextBool(0.5);
            var isSaveDue = random.NextBool(0.5)
                ? await _driver.ReclaimAsync(isUrgent)
                : _driver.Store.ReclaimSpace(isUrgent);
            if (isSaveDue)
            {
                _driver.Save(CancellationToken.None);
            }

            if (random.NextBool(0.15))
            {
                Restart(_driver.Disk);
            }
        }

        /// <summary>Restarts, and checks that the store has exactly the history of the latest snapshot.</summary>
        private void Restart(SteppedDisk disk)
        {
            _driver.Restart(disk);
            _driver.Snapshots.Recover();
            var (retention, items) = _versions[_driver.SnapshotIndex - 1];
            Assert.Equal(items, DescribeAll(retention, _driver.Store));
            Assert.All(_driver.Snapshots.Latest!.Files, _driver.Snapshots.Verify);
            Assert.Single(Directory.GetDirectories(disk.HistoryPath));
        }

        private void AddTail()
        {
            DeleteItems();
            while (_stampsByScope.Count < 3)
            {
                _stampsByScope[++_driver.LastScope] = [1];
                _driver.Watermarks[_driver.LastScope] = 1;
            }

            foreach (var (scope, stamps) in _stampsByScope)
            {
                var stamp = stamps[^1];
                stamps.Add(stamp + 1 + random.Next(4));
                for (var offset = stamp; offset < stamps[^1]; offset++)
                {
                    var messageBytes = random.Next(random.NextBool(0.05) ? 200_000 : 100);
                    Add(HistoryTable.Messages, new HistoryKey(scope, Partition: 0, (ulong)offset), stamp, messageBytes);
                    Add(HistoryTable.Records, NextKey(scope), stamp, random.Next(40));
                    Add(HistoryTable.PermanentKeys, NextKey(scope), stamp, random.Next(10));
                    Add(HistoryTable.ExpiringKeys, NextKey(KeyScope), _driver.ClusterTimeMs + 5, random.Next(10));
                }
            }

            RecordVersion(_driver.Freeze());
        }

        private void DeleteItems()
        {
            _driver.ClusterTimeMs += random.Next(3);
            foreach (var (scope, stamps) in _stampsByScope.ToList())
            {
                if (random.NextBool(0.04))
                {
                    _stampsByScope.Remove(scope);
                    _driver.Watermarks.Remove(scope);
                }
                else if (random.NextBool(0.15))
                {
                    stamps.RemoveRange(0, random.Next(stamps.Count));
                    _driver.Watermarks[scope] = stamps[0];
                }
            }
        }

        private void Add(HistoryTable table, HistoryKey key, long stamp, int valueBytes)
        {
            var value = new byte[valueBytes];
            Array.Fill(value, (byte)random.Next(256));
            _driver.Add(table, new HistoryItem(key, stamp, value));
        }

        private void RecordVersion(HistoryUpdate update)
        {
            _reference.Save(update, _referenceSnapshots, CancellationToken.None);
            _versions.Add((update.Retention, DescribeAll(update.Retention, _reference)));
        }

        /// <summary>Returns one of a few keys, so that keys repeat. The offsets include 0 and the maximum.</summary>
        private HistoryKey NextKey(ulong scope) =>
            new(scope, (ulong)random.Next(2), unchecked((ulong)(random.Next(40) - 20)));

        /// <remarks>Each store decides when it drops a deleted item, so only the retained ones must match.</remarks>
        private void CompareReads()
        {
            var reader = _driver.Reader;
            Assert.Equal(_versions[^1].Items, DescribeAll(Retention, reader));
            ulong[] scopes = [KeyScope, .. _stampsByScope.Keys];
            foreach (var table in RocksDbDriver.Tables)
            {
                var keys = Enumerable.Range(0, 64).Select(_ => NextKey(scopes[random.Next(scopes.Length)])).ToArray();
                Compare(table, store => keys.Select(key => store.Find(table, key)).OfType<HistoryItem>());

                var present = reader.FindPresent(table, keys);
                foreach (var (index, key) in keys.Index())
                {
                    var isRetained = _reference.Find(table, key) is { } item && IsRetained(Retention, table, item);
                    if (isRetained || !_driver.WasAdded(table, key))
                    {
                        Assert.Equal(isRetained, (present & (1UL << index)) != 0);
                    }
                }

                if (table is HistoryTable.Records or HistoryTable.Messages)
                {
                    Compare(table, store => keys[..8].SelectMany(key => store.Scan(table, key, isDescending: false)));
                    Compare(table, store => keys[..8].SelectMany(key => store.Scan(table, key, isDescending: true)));
                }
            }

            void Compare(HistoryTable table, Func<IHistoryReader, IEnumerable<HistoryItem>> read) =>
                Assert.Equal(Describe(Retention, table, read(_reference)), Describe(Retention, table, read(reader)));
        }
    }
}
