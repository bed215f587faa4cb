using Ordo.Primitives;
using Ordo.Simulation;

namespace Ordo.StateMachine.Tests;

public sealed class StateSnapshotTests
{
    private static readonly ModuleSet SmallModules = OrdoModules.Default.WithLimits(CounterModule.Modules.Limits);

    /// <summary>The first half of the SHA-256 hash of the idempotency key "k".</summary>
    private const string KeyDigestHex = "8254C329A92850F6D539DD376F4816EE";

    private const int CommandsPerSeed = 2000;
    private const string DefaultBudgetsHex = "01 8080808004 808080808020";

    [Theory]
    [InlineData(typeof(Command))]
    [InlineData(typeof(TopicCommand))]
    public void Restored_state_behaves_like_the_original(Type commandType)
    {
        foreach (var seed in TestSeed.GetSeeds(TestRun.ChooseCount(usual: 2, exhaustive: 10)))
        {
            var random = new SeededRandom(~seed);
            var original = new StateMachineDriver(new OrdoState(SmallModules));
            var restored = new StateMachineDriver(new OrdoState(SmallModules));
            var workload = new RandomWorkload(original, seed) { Filter = commandType.IsInstanceOfType };
            for (var step = 0; step < CommandsPerSeed; step++)
            {
                if (random.NextBool(0.05))
                {
                    restored.State.CompactHistory();
                    restored.State.VerifyHistory();
                    restored = restored.Restart();
                    Assert.True(
                        original.State.ToSnapshotBytes().AsSpan().SequenceEqual(restored.State.ToSnapshotBytes()),
                        $"seed {seed}, step {step}: the snapshots differ"
                    );
                }

                var ((command, session, principal), result) = workload.ApplyNext();
                restored.ClusterTimeMs = original.ClusterTimeMs;
                restored.WallClockMs = original.WallClockMs;
                Assert.True(
                    result == restored.ApplyAs(principal, command, session),
                    $"seed {seed}, step {step}: the results differ"
                );
                Assert.True(
                    SummarizeState(original.State) == SummarizeState(restored.State),
                    $"seed {seed}, step {step}: the states differ"
                );
            }
        }
    }

    [Fact]
    public void Snapshot_is_unaffected_by_later_commands()
    {
        foreach (var seed in TestSeed.GetSeeds(TestRun.ChooseCount(usual: 2, exhaustive: 5)))
        {
            var state = new OrdoState(SmallModules);
            var workload = new RandomWorkload(new StateMachineDriver(state), seed);
            var captured = new List<(StateSnapshot Snapshot, byte[] Bytes)>();
            while (state.Position < CommandsPerSeed)
            {
                captured.Add((state.CreateSnapshot(), state.ToSnapshotBytes()));
                workload.Apply(100);
            }

            Assert.All(captured, capture =>
                Assert.True(capture.Bytes.AsSpan().SequenceEqual(capture.Snapshot.ToBytes()), $"seed {seed}")
            );
        }
    }

    [Fact]
    public void Loader_accepts_chunks_of_any_size()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        var state = CreatePopulatedState(seed);
        var snapshot = state.ToSnapshotBytes();
        for (var round = 0; round < 50; round++)
        {
            var loader = new StateSnapshotLoader(SmallModules);
            for (var offset = 0; offset < snapshot.Length; )
            {
                var length = Math.Min(snapshot.Length - offset, random.Next(random.NextBool(0.5) ? 4 : 200));
                loader.LoadChunk(snapshot.AsSpan(offset, length));
                offset += length;
            }

            Assert.True(state.Hash == loader.Complete().Hash, $"seed {seed}, round {round}");
        }
    }

    [Fact]
    public void Rejects_a_corrupt_snapshot()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        var snapshot = CreatePopulatedState(seed).ToSnapshotBytes();
        for (var round = 0; round < 5000; round++)
        {
            var corrupted = RandomDamage.CorruptBytes(random, snapshot);
            if (!corrupted.AsSpan().SequenceEqual(snapshot))
            {
                Assert.True(IsSnapshotRejected(corrupted), $"seed {seed}, round {round}");
            }
        }
    }

    [Fact]
    public void Rejects_a_snapshot_truncated_at_any_byte()
    {
        var snapshot = CreatePopulatedState(seed: 1).ToSnapshotBytes();
        Assert.All(Enumerable.Range(0, snapshot.Length), length => Assert.True(IsSnapshotRejected(snapshot[..length])));
    }

    [Fact]
    public void Rejects_another_format_version_and_names_both_versions()
    {
        var snapshot = new OrdoState().ToSnapshotBytes();
        snapshot[0] = StateSnapshot.FormatVersion + 1;
        var exception = Assert.Throws<SnapshotFormatException>(() => SnapshotHelpers.LoadStateFromSnapshot(snapshot));
        Assert.Equal(
            $"The snapshot has format version {StateSnapshot.FormatVersion + 1}, but this version of Ordo reads only format version {StateSnapshot.FormatVersion}. Use the version of Ordo that wrote the snapshot.",
            exception.Message
        );
    }

    [Fact]
    public void Rejects_a_snapshot_that_exceeds_the_limits()
    {
        var state = CreatePopulatedState(seed: 1);
        Assert.Throws<StateCorruptException>(() =>
            SnapshotHelpers.LoadStateFromSnapshot(
                state.ToSnapshotBytes(),
                SmallModules.WithLimits(SmallModules.Limits with { MaxSequences = state.Sequences.Count - 1 })
            )
        );
        Assert.Throws<StateCorruptException>(() =>
            SnapshotHelpers.LoadStateFromSnapshot(
                state.ToSnapshotBytes(),
                SmallModules.WithLimits(SmallModules.Limits with { MaxTopics = state.Topics.Count - 1 })
            )
        );
    }

    [Fact]
    public void Large_snapshot_is_written_in_chunks()
    {
        var driver = new StateMachineDriver();
        for (var i = 0; i < 10_000; i++)
        {
            driver.NextIds("s" + i, key: "key-number-" + i);
        }

        var sizes = new List<int>();
        driver.State.CreateSnapshot().WriteTo(chunk => sizes.Add(chunk.Length));

        Assert.True(sizes.Count > 3);
        Assert.All(sizes, size => Assert.InRange(size, 1, StateSnapshot.TargetChunkSizeBytes + 1024));
        Assert.Equal(driver.State.Hash, driver.State.Reload().Hash);
    }

    [Fact]
    public async Task Snapshot_can_be_written_while_commands_are_applied()
    {
        var driver = new StateMachineDriver();
        for (var i = 0; i < 5000; i++)
        {
            driver.NextIds("s" + (i % 1000), key: "k" + i);
        }

        var snapshot = driver.State.CreateSnapshot();
        var expected = snapshot.ToBytes();
        var writeTask = Task.Run(snapshot.ToBytes, TestContext.Current.CancellationToken);
        for (var i = 5000; !writeTask.IsCompleted || i < 10_000; i++)
        {
            driver.ClusterTimeMs += 50_000;
            driver.NextIds("s" + (i % 1000), key: "k" + i);
        }

        Assert.Equal(expected, await writeTask);
    }

    [Fact]
    public void Encoding_matches_the_documented_format()
    {
        var driver = new StateMachineDriver(new OrdoState(TestModules.Unaudited, FeatureLevel.Initial))
        {
            ClusterTimeMs = 1000,
        };
        driver.Apply(new CreateSequenceCommand("ab", StartId: 10, Step: 5, IdempotencyKeyRetentionMs: 2000));
        var id = driver.OpenSession();
        driver.Apply(new NextIdsCommand("ab", 2, true, "k"), new SessionRequestId(id, 7, 6));
        driver.Apply(new CreateSequenceCommand("c", StartId: 6));
        driver.Apply(new DeleteSequenceCommand("c"));

        var request = Convert.FromHexString($"01 026162 01 02 01 016B {KeyDigestHex}".Replace(" ", ""));
        var digest = FormatUInt64AsHex(Hash64.Compute(request));
        AssertSnapshotRecordsHex(
            driver.State,
            SectionHeaderHex("core"),
            $"01 0500000000000000 E803000000000000 {FormatHashAndVolumeAsHex(driver.State)}",
            "02 01",
            "03 01000000 0100000000000000 0500000000000000",
            SectionHeaderHex("quotas"),
            DefaultBudgetsHex,
            SectionHeaderHex("history"),
            "01 01",
            "02 01 026162 00",
            $"03 01 8030 00 00 00 01 00 {FormatKeyTotalsAsHex(scope: 1, expiresAtMs: 3000, "050A")}",
            SectionHeaderHex("sessions"),
            "01 0200000000000000 E803000000000000 0600000000000000 00 00",
            $"02 0700000000000000 {digest} 01 00 10 14 1E 0A F02E 00",
            SectionHeaderHex("sequences"),
            "01 02 6162 0A00000000000000 0500000000000000 0F00000000000000 D007000000000000 00 00 01",
            "02 01 63 01 0C 00"
        );
    }

    [Fact]
    public void Topic_encoding_matches_the_documented_format()
    {
        var driver = new StateMachineDriver(new OrdoState(TestModules.Unaudited, FeatureLevel.Initial))
        {
            ClusterTimeMs = 1000,
            WallClockMs = 2000,
        };
        var publish = new PublishCommand(
            "ab",
            [
                new MessageContent("x"u8.ToArray(), "t", new Dictionary<string, string> { ["h"] = "v" }),
                new MessageContent(default),
            ],
            IdempotencyKey: "k"
        );
        driver.Apply(publish);
        driver.Apply(new UpdateRetentionCommand("ab", 5, 600, 7000));
        driver.Apply(new CreateConsumerCommand("ab", "r", new TopicStart.Last(0)));

        string[] messages = ["00 E807 D00F 00 0174 0401680176 78", "36 E807 D00F 00 00 00"];
        string[] hashedFields = ["74", "68", "76", "78", "", ""];
        var digest = FormatVarUInt64AsHex(
            hashedFields.Aggregate(5UL, (hash, hex) => Hash64.Compute(Convert.FromHexString(hex), hash))
        );
        AssertSnapshotRecordsHex(
            driver.State,
            SectionHeaderHex("core"),
            $"01 0300000000000000 E803000000000000 {FormatHashAndVolumeAsHex(driver.State)}",
            "02 01",
            "03 01000000 0100000000000000 0300000000000000",
            SectionHeaderHex("quotas"),
            DefaultBudgetsHex,
            SectionHeaderHex("history"),
            "01 02",
            $"02 01 0B{Convert.ToHexString("messages/ab"u8)} 00",
            "02 02 032F6162 00",
            $"03 01 02 00 00 00 00 02 {FormatTotalsAsHex(new(1, 0, 1), stamp: 1, messages)}",
            $"03 02 8080808005 00 00 00 01 00 {FormatKeyTotalsAsHex(scope: 2, 604_801_000, digest + "01")}",
            SectionHeaderHex("topics"),
            $"01 02 6162 {FormatUInt64AsHex(TopicIds.Create(1, 2000))} 00840C2400000000 0500000000000000 5802000000000000 581B000000000000 00",
            "02 0100000000000000 0100000000000000 0000000000000000 E803000000000000 0100000000000000 0000000000000000"
                + "0300000000000000 6600000000000000 D007000000000000",
            $"03 0172 00 {FormatVarUInt64AsHex(TopicIds.Create(3, 2000))} 06 0000 0000 00 00"
        );
    }

    [Fact]
    public void Lease_and_lock_encoding_matches_the_documented_format()
    {
        var driver = new StateMachineDriver(new OrdoState(TestModules.Unaudited, FeatureLevel.Initial))
        {
            ClusterTimeMs = 1000,
        };
        var (holder, waiter) = (driver.GrantLease(), driver.GrantLease(passwordHash: new byte[32]));
        driver.Apply(new AcquireLockCommand("a", holder, Value: "v", HoldAtLeastMs: 5));
        driver.Apply(new AcquireLockCommand("a", waiter, Enqueue: true));
        driver.Apply(new AcquireLockCommand("a", waiter, Enqueue: true));
        driver.Apply(new RevokeLeaseCommand(holder));

        AssertSnapshotRecordsHex(
            driver.State,
            SectionHeaderHex("core"),
            $"01 0600000000000000 E803000000000000 {FormatHashAndVolumeAsHex(driver.State)}",
            "02 01",
            "03 01000000 0100000000000000 0600000000000000",
            SectionHeaderHex("quotas"),
            DefaultBudgetsHex,
            SectionHeaderHex("history"),
            "01 00",
            SectionHeaderHex("leases"),
            "01 01 00 904E 06 01 00 01 00",
            $"01 02 00 904E 02 00 20 {new string('0', 64)} 02 00",
            SectionHeaderHex("locks"),
            "01 0161 01 00 01 0176 03 03 03 0A D00F",
            "01 0161 02 00 01 00 04 05 00 00 00"
        );
    }

    [Fact]
    public void Configuration_change_advances_the_position()
    {
        var state = new OrdoState();

        state.ApplyClusterConfiguration([1]);

        Assert.Equal(1UL, state.CreateSnapshot().Position);
    }

    [Fact]
    public void Tree_encoding_matches_the_documented_format()
    {
        var driver = new StateMachineDriver(new OrdoState(TestModules.Unaudited, FeatureLevel.Initial))
        {
            ClusterTimeMs = 1000,
            WallClockMs = 5,
        };
        driver.ChangeTree(new CreateNode("/a", null, NodeLifetime.Ttl, TtlMs: 7));
        driver.WallClockMs = 8;
        driver.ChangeTree(new SetNodeData("/a", [0xAB]));

        var zooKeeper = Convert.ToHexString("/zookeeper"u8);
        const string readOnlyAcl = "01 02 05776F726C64 06616E796F6E65";
        const string emptyFields = "00 00 00 00 00 00 00 00 00 00";
        AssertSnapshotRecordsHex(
            driver.State,
            SectionHeaderHex("core"),
            $"01 0200000000000000 E803000000000000 {FormatHashAndVolumeAsHex(driver.State)}",
            "02 01",
            "03 01000000 0100000000000000 0200000000000000",
            SectionHeaderHex("quotas"),
            DefaultBudgetsHex,
            SectionHeaderHex("history"),
            "01 00",
            SectionHeaderHex("tree"),
            $"01 0300 0000 2F 00 00 00 {emptyFields}",
            "01 0400 0001 2F61 01 0A 00 01 06 02 00 00 03 00 0E DE0F 00 AB",
            $"01 0C00 0001 {zooKeeper} 00 00 00 {emptyFields}",
            $"01 1300 0002 {zooKeeper}2F636F6E666967 00 00 0F {readOnlyAcl} {emptyFields}",
            $"01 1200 0002 {zooKeeper}2F71756F7461 00 00 00 {emptyFields}",
            "02 0300 0000 2F 02 02 01 D00F",
            $"02 0C00 0001 {zooKeeper} 02 00 00 00"
        );
    }

    /// <summary>Asserts that a snapshot consists of the format version, these records and the end record.</summary>
    /// <param name="records">The expected records in hex, without length prefixes. Spaces separate fields.</param>
    private static void AssertSnapshotRecordsHex(OrdoState state, params string[] records)
    {
        var expected = records
            .Append($"FF {FormatUInt64AsHex((ulong)records.Length)} {FormatUInt64AsHex(state.Hash.ContentHash)}")
            .Select(record => record.Replace(" ", ""))
            .Select(record => $"{record.Length / 2:X2}{record}");
        Assert.Equal("19" + string.Concat(expected), Convert.ToHexString(state.ToSnapshotBytes()));
    }

    private static string FormatHashAndVolumeAsHex(OrdoState state) =>
        FormatUInt64AsHex(state.Hash.ResultChainHash) + FormatUInt64AsHex(state.AppliedVolume);

    /// <summary>Returns the value size and the hash of a bucket that has only the key "k".</summary>
    private static string FormatKeyTotalsAsHex(ulong scope, long expiresAtMs, string valueHex)
    {
        var digest = Convert.FromHexString(KeyDigestHex);
        var key = new HistoryKey(scope, BitConverter.ToUInt64(digest, 8), BitConverter.ToUInt64(digest, 0));
        return FormatTotalsAsHex(key, expiresAtMs, valueHex);
    }

    /// <summary>Returns the value size and the hash of a bucket whose items have consecutive offsets.</summary>
    private static string FormatTotalsAsHex(HistoryKey key, long stamp, params string[] valuesHex)
    {
        var (bytes, hashSum) = (0, 0UL);
        foreach (var value in valuesHex.Select(hex => Convert.FromHexString(hex.Replace(" ", ""))))
        {
            bytes += value.Length;
            hashSum += new HistoryItem(key, stamp, value).ComputeHash();
            key = key with { Offset = key.Offset + 1 };
        }

        return $"{bytes:X2} {FormatUInt64AsHex(hashSum)}";
    }

    private static string SectionHeaderHex(string name) =>
        $"00 {name.Length:X2} {Convert.ToHexString(System.Text.Encoding.ASCII.GetBytes(name))} 01";

    private static string FormatVarUInt64AsHex(ulong value)
    {
        var writer = new ByteWriter();
        writer.WriteVarUInt64(value);
        return Convert.ToHexString(writer.WrittenSpan);
    }

    private static string FormatUInt64AsHex(ulong value) => Convert.ToHexString(BitConverter.GetBytes(value));

    private static (StateHash, ulong, long, int, long, int, int, long, long) SummarizeState(OrdoState state) =>
        (
            state.Hash,
            state.Position,
            state.ClusterTimeMs,
            state.Sequences.Count,
            state.HistoryCounts.ExpiringKeys,
            state.Sessions.Count,
            state.Sessions.StoredResponseCount,
            state.Topics.TotalSizeBytes,
            state.Quotas.Memory.UsedBytes
        );

    /// <summary>Creates a state with sequences, registers, keys, a stored response, topics and a consumer.</summary>
    private static OrdoState CreatePopulatedState(ulong seed)
    {
        var driver = new StateMachineDriver(SmallModules.Limits);
        new RandomWorkload(driver, seed).Apply(200);
        driver.Apply(new CreateSequenceCommand("a"));
        driver.Apply(new NextIdsCommand("a", IdempotencyKey: "k"), new SessionRequestId(driver.OpenSession(), 1, 1));
        driver.Apply(new PublishCommand("t", [new MessageContent(default)]));
        driver.Apply(new CreateConsumerCommand("t", "c", TopicStart.Oldest));
        return driver.State;
    }

    private static bool IsSnapshotRejected(byte[] snapshot)
    {
        try
        {
            SnapshotHelpers.LoadStateFromSnapshot(snapshot, SmallModules);
            return false;
        }
        catch (Exception failure) when (failure is StateCorruptException or SnapshotFormatException)
        {
            return true;
        }
    }
}
