using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;
using Ordo.Storage.Tests;

namespace Ordo.Replication.Tests;

/// <summary>Compares the entries on the disk with a log in memory.</summary>
public sealed class MemberStorageTests
{
    [Fact]
    public void Entries_match_the_model_after_truncations_snapshots_and_restarts() =>
        SeededTestRunner.RunForEachSeed(25, 25, random =>
        {
            using var log = new ModeledLog(random);
            Action[] actions =
            [
                .. Enumerable.Repeat(log.Append, 15),
                .. Enumerable.Repeat(log.Truncate, 3),
                log.SaveSnapshot,
                log.Release,
                log.InstallSnapshot,
                log.Restart,
                () => log.Storage.AppendTailMarker(),
            ];
            for (var step = 0; step < 200; step++)
            {
                actions[random.Next(actions.Length)]();
                log.AssertRandomRangeIsReadable();
            }
        });

    [Fact]
    public void Damaged_record_is_reported_and_not_returned()
    {
        using var log = CreateLogWithManySegments();
        log.Disk.FlipBits(SegmentFileName.ForSegment(1), 300, 1);

        Assert.Throws<CorruptLogException>(() => log.Storage.TryReadEntries(new LogIndex(1), new LogIndex(1)));
    }

    [Fact]
    public void Restart_releases_the_log_before_the_snapshot()
    {
        using var log = CreateLogWithManySegments();
        log.SaveSnapshot();
        Assert.NotNull(log.Storage.TryReadEntries(new LogIndex(1), new LogIndex(1)));

        log.Restart();

        Assert.Null(log.Storage.TryReadEntries(new LogIndex(1), new LogIndex(1)));
        Assert.InRange(log.Storage.LogSegmentCount, 1, 2);
    }

    [Fact]
    public void Replay_does_not_keep_the_entries_before_the_snapshot()
    {
        var term = new Term(1);
        var replay = new LogReplay(new SnapshotManifest(2, term.Value, []));
        for (var index = new LogIndex(1); index.Value <= 3; index += 1)
        {
            RaftEntry[] entries = [new(index, term, EntryKind.NoOp, default)];
            var batch = new PersistBatch(0, term, default, index - 1, term, entries, default);
            replay.ReplayRecord(new LogRecord(batch, Incarnation: 1, MemberMetadata.Empty));
        }

        Assert.Equal(1, replay.BuildRaftState(new MemberId(1)).Entries.Length);
        Assert.Throws<MemberInvariantException>(() => replay.GetEntries(new LogIndex(2), new LogIndex(2)));
    }

    private static ModeledLog CreateLogWithManySegments()
    {
        var log = new ModeledLog(new SeededRandom(1));
        while (log.Storage.LogSegmentCount < 5)
        {
            log.Append();
        }

        return log;
    }

    /// <summary>Makes each random change both to the storage and to the model, as Raft would.</summary>
    private sealed class ModeledLog : IDisposable
    {
        private readonly SeededRandom _random;
        private readonly RaftLog _model = new(default, default, []);
        private Term _term = new(1);
        private LogIndex _snapshotIndex;

        public ModeledLog(SeededRandom random)
        {
            _random = random;
            Storage = Open();
        }

        public MemoryDisk Disk { get; } = new();

        public MemberStorage Storage { get; private set; }

        public void Append()
        {
            var (previous, previousTerm) = (_model.LastIndex, _model.LastTerm);
            for (var count = _random.Next(5); count > 0; count--)
            {
                var command = WalTestHelpers.CreatePayload(_random.NextUInt64(), _random.Next(300));
                _model.Append(new RaftEntry(_model.LastIndex + 1, _term, EntryKind.Command, command));
            }

            var entries = _model.Slice(previous + 1, int.MaxValue);
            var batch = new PersistBatch(0, _term, default, previous, previousTerm, entries, _snapshotIndex);
            Assert.True(Storage.TryWriteRecord(new LogRecord(batch, Incarnation: 1, MemberMetadata.Empty)));
            Storage.FlushLog();
        }

        public void Truncate()
        {
            _term = _term.Next();
            _model.TruncateAfter(PickIndex(_snapshotIndex, _model.LastIndex));
            Append();
        }

        public void SaveSnapshot() => SaveSnapshotAt(LogIndex.Max(_snapshotIndex, _model.LastIndex - _random.Next(8)));

        /// <summary>Installs a snapshot that conflicts with the log, or that ends after it.</summary>
        public void InstallSnapshot()
        {
            _term = _term.Next();
            _model.ResetToSnapshot(PickIndex(_snapshotIndex + 1, _model.LastIndex + 5), _term);
            SaveSnapshotAt(_model.LastIndex);
        }

        public void Release()
        {
            _model.CompactTo(PickIndex(_model.LastCompactedIndex, _snapshotIndex));
            while (Storage.ReleaseOldestSegment(_model.LastCompactedIndex)) { }
        }

        public void Restart()
        {
            Storage.Dispose();
            Disk.SimulatePowerLoss(_random);
            Storage = Open();
            _model.CompactTo(_snapshotIndex);
            Assert.Equal(
                _model.Slice(_snapshotIndex + 1, int.MaxValue).ToArray().Select(Describe),
                Storage.RecoveredState.RaftState.Entries.ToArray().Select(Describe)
            );
        }

        public void AssertRandomRangeIsReadable()
        {
            var next = PickIndex(_model.LastCompactedIndex, _model.LastIndex) + 1;
            var last = PickIndex(next - 1, _model.LastIndex);
            while (next <= last)
            {
                var read = Storage.TryReadEntries(next, last);
                Assert.NotNull(read);
                Assert.InRange(read.LastIndex.Value, next.Value, last.Value);
                Assert.Equal(_model.TermAt(next - 1), read.TermAt(next - 1));
                for (; next <= read.LastIndex; next += 1)
                {
                    Assert.Equal(Describe(_model[next]), Describe(read[next]));
                }
            }
        }

        public void Dispose() => Storage.Dispose();

        private static string Describe(RaftEntry entry) =>
            $"{entry.Index}.{entry.Term}:{Convert.ToHexString(entry.Command.Span)}";

        private MemberStorage Open() =>
            MemberStorage.Open(
                Disk,
                WalTestHelpers.SampleStorageIdentity,
                WalTestHelpers.SmallWalOptions,
                SimpleHistoryStore.Open,
                random: 0
            );

        private LogIndex PickIndex(LogIndex min, LogIndex max) => min + _random.Next((int)(max - min) + 1);

        private void SaveSnapshotAt(LogIndex index)
        {
            _snapshotIndex = index;
            var term = _model.TermAt(index)!.Value;
            Storage.SaveSnapshot(SnapshotToSave.Capture(index, term, new OrdoState()));
        }
    }
}
