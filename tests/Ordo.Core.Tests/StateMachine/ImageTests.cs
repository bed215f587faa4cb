using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

public sealed class ImageTests
{
    private const int Steps = 2000;
    private const string DefaultQuotas = "19 8080808001 808080C002";

    [Fact]
    public void Two_members_that_applied_the_same_have_the_same_bytes()
    {
        foreach (var seed in TestSeed.Range(5))
        {
            var traffic = new Traffic(seed);
            var one = new OrdoState(Traffic.Limits);
            var two = new OrdoState(Traffic.Limits);
            for (var step = 0; step < Steps; step++)
            {
                var bytes = traffic.NextBytes();
                var applied = one.Apply(bytes);
                Assert.True(applied == two.Apply(bytes) && one.Hash == two.Hash, $"seed {seed}, step {step}");
                traffic.Saw(applied.Result);
            }

            Assert.True(one.Image().AsSpan().SequenceEqual(two.Image()), $"seed {seed}");
        }
    }

    [Fact]
    public void A_restored_state_goes_on_exactly_like_the_one_it_was_captured_from()
    {
        foreach (var seed in TestSeed.Range(10))
        {
            var random = new SeededRandom(seed);
            var traffic = new Traffic(seed);
            var original = new OrdoState(Traffic.Limits);
            var restored = new OrdoState(Traffic.Limits);
            for (var step = 0; step < Steps; step++)
            {
                if (random.Chance(0.02))
                {
                    var image = original.Image();
                    restored = Images.Load(restored.Image(), Traffic.Limits);
                    Assert.True(
                        image.AsSpan().SequenceEqual(restored.Image()),
                        $"seed {seed}, step {step}: other bytes"
                    );
                }

                var bytes = traffic.NextBytes();
                var applied = original.Apply(bytes);
                Assert.True(applied == restored.Apply(bytes), $"seed {seed}, step {step}: another result");
                Assert.True(Summary(original) == Summary(restored), $"seed {seed}, step {step}: another state");
                traffic.Saw(applied.Result);
            }
        }
    }

    [Fact]
    public void An_image_stays_as_it_was_while_the_state_goes_on()
    {
        foreach (var seed in TestSeed.Range(5))
        {
            var traffic = new Traffic(seed);
            var state = new OrdoState(Traffic.Limits);
            var captured = new List<(StateImage Image, byte[] Bytes)>();
            for (var step = 0; step < Steps; step++)
            {
                if (step % 100 == 0)
                {
                    captured.Add((state.Capture(), state.Image()));
                }

                traffic.Saw(state.Apply(traffic.NextBytes()).Result);
            }

            Assert.All(captured, each =>
                Assert.True(each.Bytes.AsSpan().SequenceEqual(each.Image.Bytes()), $"seed {seed}")
            );
        }
    }

    [Fact]
    public void The_hash_kept_command_by_command_is_the_one_computed_from_scratch()
    {
        foreach (var seed in TestSeed.Range(5))
        {
            var traffic = new Traffic(seed);
            var state = new OrdoState(Traffic.Limits);
            for (var step = 0; step < Steps; step++)
            {
                traffic.Saw(state.Apply(traffic.NextBytes()).Result);
                Assert.True(state.Hash.Content == state.Capture().RecomputeContentHash(), $"seed {seed}, step {step}");
            }
        }
    }

    [Fact]
    public void An_image_may_arrive_in_pieces_of_any_size()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        var state = Busy(seed);
        var image = state.Image();
        for (var round = 0; round < 50; round++)
        {
            var loader = new StateLoader(Traffic.Limits);
            for (var at = 0; at < image.Length; )
            {
                var length = Math.Min(image.Length - at, random.Below(random.Chance(0.5) ? 4 : 200));
                loader.Feed(image.AsSpan(at, length));
                at += length;
            }

            Assert.True(state.Hash == loader.Finish().Hash, $"seed {seed}, round {round}");
        }
    }

    [Fact]
    public void A_damaged_image_is_refused()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        var image = Busy(seed).Image();
        for (var round = 0; round < 5000; round++)
        {
            var damaged = Generators.Damaged(random, image);
            if (!damaged.AsSpan().SequenceEqual(image))
            {
                Assert.True(IsRefused(damaged), $"seed {seed}, round {round}");
            }
        }
    }

    [Fact]
    public void An_image_cut_anywhere_is_refused()
    {
        var image = Busy(seed: 1).Image();
        Assert.All(Enumerable.Range(0, image.Length), length => Assert.True(IsRefused(image[..length])));
    }

    [Fact]
    public void An_image_of_another_version_is_refused_by_name()
    {
        var image = new OrdoState().Image();
        image[0] = StateImage.FormatVersion + 1;
        var thrown = Assert.Throws<StateCorruptException>(() => Images.Restore(image));
        Assert.Equal(
            $"The state image has format version {StateImage.FormatVersion + 1}; this program reads only version {StateImage.FormatVersion}. Use the version of Ordo that wrote it.",
            thrown.Message
        );
    }

    [Fact]
    public void An_image_that_holds_more_than_the_limits_is_refused()
    {
        var state = Busy(seed: 1);
        Assert.Throws<StateCorruptException>(() =>
            Images.Load(state.Image(), Traffic.Limits with { MaxSequences = state.Sequences.Count - 1 })
        );
        Assert.Throws<StateCorruptException>(() =>
            Images.Load(state.Image(), Traffic.Limits with { MaxKeys = state.KeyCount - 1 })
        );
        Assert.Throws<StateCorruptException>(() =>
            Images.Load(state.Image(), Traffic.Limits with { MaxSessions = state.Sessions.Count - 1 })
        );
        Assert.Throws<StateCorruptException>(() =>
            Images.Load(state.Image(), Traffic.Limits with { MaxAnswers = state.Sessions.AnswerCount - 1 })
        );
        Assert.Throws<StateCorruptException>(() =>
            Images.Load(state.Image(), Traffic.Limits with { MaxTopics = state.Topics.Count - 1 })
        );
    }

    [Fact]
    public void A_large_image_is_handed_out_in_chunks()
    {
        var driver = new Driver();
        for (var i = 0; i < 10_000; i++)
        {
            driver.Next("s" + (i % 10), key: "key-number-" + i);
        }

        var sizes = new List<int>();
        driver.State.Capture().Write(chunk => sizes.Add(chunk.Length));

        Assert.True(sizes.Count > 3);
        Assert.All(sizes, size => Assert.InRange(size, 1, StateImage.ChunkBytes + 1024));
        Assert.Equal(driver.State.Hash, Images.Restore(driver.State.Image()).Hash);
    }

    [Fact]
    public async Task An_image_is_written_on_another_thread_while_the_state_goes_on()
    {
        var driver = new Driver();
        for (var i = 0; i < 5000; i++)
        {
            driver.Next(key: "k" + i);
        }

        var image = driver.State.Capture();
        var expected = image.Bytes();
        var written = Task.Run(image.Bytes, TestContext.Current.CancellationToken);
        for (var i = 5000; !written.IsCompleted || i < 10_000; i++)
        {
            driver.TimeMs += 50_000;
            driver.Next(key: "k" + i);
        }

        Assert.Equal(expected, await written);
    }

    [Fact]
    public void The_bytes_are_those_of_the_format_document()
    {
        var driver = new Driver { TimeMs = 1000 };
        driver.Apply(new CreateSequenceCommand("ab", Start: 10, Step: 5, KeyRetentionMs: 2000));
        var id = driver.OpenSession();
        driver.Apply(new NextCommand("ab", 2, true, "k"), new SessionPlace(id, 7, 6));
        driver.Apply(new CreateSequenceCommand("c", Start: 6));
        driver.Apply(new RemoveSequenceCommand("c"));

        var digest = U64(Hash64.Of(Convert.FromHexString("01 026162 02 01 016B".Replace(" ", ""))));
        AssertRecords(
            driver.State,
            $"01 0500000000000000 E803000000000000 {U64(driver.State.Hash.Chain)}",
            "02 01000000 0100000000000000 0500000000000000",
            "03 02 6162 0A00000000000000 0500000000000000 0F00000000000000 D007000000000000 00 00",
            "04 01 6B 05 0A B817 00",
            "05 0200000000000000 E803000000000000 0600000000000000 00",
            $"06 0700000000000000 {digest} 01 00 2B 14 1E 0A F02E",
            "07 0500000000000000 01 63 0600000000000000 00",
            DefaultQuotas
        );
    }

    [Fact]
    public void The_bytes_of_the_second_level_are_those_of_the_format_document()
    {
        var driver = new Driver { TimeMs = 1000, ClockMs = 2000 };
        driver.Apply(new RaiseLevelCommand(2));
        var publish = new PublishCommand(
            "ab",
            [new MessageContent("x"u8.ToArray(), "t"), new MessageContent(default)],
            Key: "k"
        );
        driver.Apply(publish);
        driver.Apply(new SetTopicCommand("ab", new TopicLimits(5, 600, 7000), Change: true));
        driver.Apply(new MoveReaderCommand("ab", "r", 3));
        driver.Apply(new SkipMessageCommand("ab", 2));
        driver.Apply(new CheckpointPartCommand("ab", 7, 0, "y"u8.ToArray()));
        driver.Apply(new SealCheckpointCommand("ab", 7, 1, 1));
        driver.Apply(new CheckpointPartCommand("ab", 8, 0, "z"u8.ToArray()));

        var written = new ByteWriter();
        written.Var(
            Hash64.Of(Convert.FromHexString("30" + "026162" + "01" + "016B" + "02" + "0174" + "0178" + "00" + "00"))
        );
        var digest = Convert.ToHexString(written.Written);
        AssertRecords(
            driver.State,
            $"01 0800000000000000 E803000000000000 {U64(driver.State.Hash.Chain)}",
            "02 01000000 0100000000000000 0800000000000000",
            "08 02",
            $"09 02 6162 {U64(TopicIds.Of(2, 2000))} 0100000000000000 0500000000000000 5802000000000000 581B000000000000 00 00",
            "0A 01 D00F E807 00 0174 78",
            "0A 02 D00F E807 00 00",
            $"0B 01 6B {digest} 01 E88FB2A002 00",
            "0C 0172 0300000000000000 00",
            "0D 0200000000000000",
            "0E 0700000000000000 00000000 0000000000000000 79",
            "0F 0700000000000000 0100000000000000",
            "0E 0800000000000000 00000000 0000000000000000 7A",
            DefaultQuotas
        );
    }

    /// <summary>Asserts that a snapshot consists of the format version, these records and the end record.</summary>
    /// <param name="records">In hexadecimal, without their length. Spaces separate the fields.</param>
    private static void AssertRecords(OrdoState state, params string[] records)
    {
        var expected = records
            .Append($"FF {U64((ulong)records.Length)} {U64(state.Hash.Content)}")
            .Select(record => record.Replace(" ", ""))
            .Select(record => $"{record.Length / 2:X2}{record}");
        Assert.Equal("08" + string.Concat(expected), Convert.ToHexString(state.Image()));
    }

    private static string U64(ulong value) => Convert.ToHexString(BitConverter.GetBytes(value));

    private static (StateHash, ulong, long, int, int, int, int, long) Summary(OrdoState state) =>
        (
            state.Hash,
            state.Position,
            state.TimeMs,
            state.Sequences.Count,
            state.KeyCount,
            state.Sessions.Count,
            state.Sessions.AnswerCount,
            state.Topics.Bytes
        );

    /// <summary>A state with something of everything.</summary>
    private static OrdoState Busy(ulong seed)
    {
        var traffic = new Traffic(seed);
        var state = new OrdoState(Traffic.Limits);
        while (
            state.Position < 200
            || Math.Min(
                Math.Min(state.Sequences.Count, state.KeyCount),
                Math.Min(state.Sessions.Count, state.Sessions.AnswerCount)
            ) < 2
            || !state.Topics.List("", 100).Any(topic => topic is { Checkpoint: > 0, Readers.Count: > 0 })
        )
        {
            traffic.Saw(state.Apply(traffic.NextBytes()).Result);
        }

        return state;
    }

    private static bool IsRefused(byte[] image)
    {
        try
        {
            Images.Load(image, Traffic.Limits);
            return false;
        }
        catch (StateCorruptException)
        {
            return true;
        }
    }
}
