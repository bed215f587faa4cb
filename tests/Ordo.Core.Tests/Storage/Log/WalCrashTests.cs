using Ordo.Primitives;

namespace Ordo.Storage.Tests;

/// <summary>
/// Random lives of a log with crashes at random moments, against the simplest model: everything flushed is there, in
/// order; the record that was on its way may be; nothing else is.
/// </summary>
public sealed class WalCrashTests
{
    [Fact]
    public void Random_crashes_lose_no_flushed_records_and_add_none() =>
        SeededTestRunner.Run(
            TestRun.ChooseRoundCountByTier(defaultTier: 500, higherTiers: 3000),
            TestRun.ChooseRoundCountByTier(defaultTier: 500, higherTiers: 1000),
            random => new CrashScenario(random).Run()
        );

    private sealed class CrashScenario(SeededRandom random)
    {
        private readonly MemoryDisk _disk = new();

        /// <summary>The records that must be there: flushed and not released.</summary>
        private readonly SortedDictionary<ulong, byte[]> _flushedPayloads = [];

        /// <summary>Where flushed records went, to know what a release frees.</summary>
        private readonly Dictionary<ulong, ulong> _segmentGenerationByRecord = [];

        private ulong _lastRecordNumber;
        private byte[]? _inFlightPayload;

        public void Run()
        {
            for (var run = 0; run < 6; run++)
            {
                _disk.InjectPermanentFailure(random.Next(400));
                try
                {
                    using var log = TestLog.Open(_disk, out var recovered);
                    AssertRecovered(recovered);
                    RunRandomOperations(log);
                }
                catch (IOException)
                {
                    // The disk stopped in the middle of something.
                }

                Crash();
            }

            using var finalLog = TestLog.Open(_disk, out var finalRecords);
            AssertRecovered(finalRecords);
        }

        private void Crash()
        {
            switch (random.Next(3))
            {
                case 0:
                    _disk.SimulateProcessKill();
                    break;
                default:
                    _disk.SimulatePowerLoss(random);
                    break;
            }
        }

        private void AssertRecovered(List<RecoveredRecord> recovered)
        {
            var expected = recovered.Count > 0 ? recovered[0].Number : _lastRecordNumber + 1;
            if (_flushedPayloads.Count > 0)
            {
                Assert.True(expected <= _flushedPayloads.Keys.First(), "A flushed record is missing at the start.");
            }

            foreach (var record in recovered)
            {
                Assert.Equal(expected++, record.Number);
                if (record.Number > _lastRecordNumber)
                {
                    Assert.Equal(_lastRecordNumber + 1, record.Number);
                    Assert.Equal(_inFlightPayload, record.Payload);
                    TrackFlushedRecord(record.Number, record.SegmentGeneration, record.Payload);
                }
                else if (_flushedPayloads.TryGetValue(record.Number, out var payload))
                {
                    Assert.Equal(payload, record.Payload);
                }
            }

            Assert.Equal(_lastRecordNumber + 1, expected);
            _inFlightPayload = null;
        }

        private void TrackFlushedRecord(ulong number, ulong generation, byte[] payload)
        {
            _flushedPayloads[number] = payload;
            _segmentGenerationByRecord[number] = generation;
            _lastRecordNumber = number;
        }

        private void RunRandomOperations(WriteAheadLog log)
        {
            var steps = random.Next(60);
            for (var step = 0; step < steps; step++)
            {
                switch (random.Next(10))
                {
                    case 0:
                        ReleaseSegments(log);
                        break;
                    case 1:
                        log.PreallocateSpareSegment();
                        break;
                    default:
                        Append(log);
                        break;
                }
            }

            if (random.NextBool(0.5))
            {
                _inFlightPayload = CreateRandomPayload();
                log.Write(_inFlightPayload);
            }
        }

        private void Append(WriteAheadLog log)
        {
            _inFlightPayload = CreateRandomPayload();
            var position = log.Write(_inFlightPayload);
            log.Flush();
            TrackFlushedRecord(position.RecordNumber, position.SegmentGeneration, _inFlightPayload);
            _inFlightPayload = null;
        }

        private void ReleaseSegments(WriteAheadLog log)
        {
            var cutoffGeneration = (ulong)
                random.NextInRange((long)log.OldestSegmentGeneration, (long)log.ActiveSegmentGeneration);
            foreach (
                var number in _flushedPayloads
                    .Keys.Where(number =>
                        _segmentGenerationByRecord[number] < cutoffGeneration && number != _lastRecordNumber
                    )
                    .ToList()
            )
            {
                _flushedPayloads.Remove(number);
            }

            log.ReleaseSegmentsBefore(cutoffGeneration);
        }

        private byte[] CreateRandomPayload()
        {
            var bytes = new byte[1 + (random.NextBool(0.1) ? random.Next(2048) : random.Next(200))];
            for (var i = 0; i < bytes.Length; i++)
            {
                bytes[i] = (byte)random.Next(256);
            }

            return bytes;
        }
    }
}
