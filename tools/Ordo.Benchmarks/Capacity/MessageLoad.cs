using System.Diagnostics;
using System.Runtime.InteropServices;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Publishes different, incompressible messages to an empty topic, and checks what is read.</summary>
internal sealed class MessageLoad(ITopic topic, int messageBytes, CancellationToken stop)
{
    private const int PublisherCount = 4;
    private const int BatchBytes = 32_000;

    private readonly int _batchSize = Math.Max(1, BatchBytes / messageBytes);

    /// <summary>The seed of each batch's first message, in the order in which the batches reached the topic.</summary>
    private long[] _firstSeeds = [];

    /// <summary>Returns the achieved rate in bytes per second.</summary>
    public async Task<double> PublishAsync(string name, long bytes, double maxBytesPerSecond)
    {
        var batchBytes = (long)_batchSize * messageBytes;
        var (earlierBatches, batches) = (_firstSeeds.Length, (int)((bytes + batchBytes - 1) / batchBytes));
        Array.Resize(ref _firstSeeds, earlierBatches + batches);
        var clock = Stopwatch.StartNew();
        await BulkLoad.RunAsync(name, batches, PublisherCount, PublishBatchAsync, stop);
        return batches * batchBytes / clock.Elapsed.TotalSeconds;

        async Task PublishBatchAsync(long number)
        {
            var wait = TimeSpan.FromSeconds(number * batchBytes / maxBytesPerSecond) - clock.Elapsed;
            if (wait > TimeSpan.Zero)
            {
                await Task.Delay(wait, stop);
            }

            var seed = (earlierBatches + number) * _batchSize;
            var batch = Enumerable.Range(0, _batchSize).Select(index => new NewMessage(Generate(seed + index)));
            var offsets = await topic.PublishAsync(batch.ToList(), cancellationToken: stop);
            _firstSeeds[(offsets.First - 1) / _batchSize] = seed;
        }
    }

    /// <summary>Checks all retained messages. Returns the bytes read.</summary>
    public Task<long> VerifyAllAsync() =>
        VerifyWhileAsync(
            async (handle, token) =>
            {
                await foreach (var message in topic.WatchAsync(cancellationToken: token))
                {
                    await handle(message, token);
                    token.ThrowIfCancellationRequested();
                }
            },
            () => true
        );

    /// <summary>Checks all retained messages, or stops when a condition is false. Returns the bytes read.</summary>
    /// <param name="read">Passes each message to a handler, until it is canceled.</param>
    public async Task<long> VerifyWhileAsync(
        Func<Func<TopicMessage, CancellationToken, Task>, CancellationToken, Task> read,
        Func<bool> condition
    )
    {
        var firstOffset = (await topic.GetAsync(cancellationToken: stop))!.FirstOffset;
        var offset = firstOffset;
        using var done = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            await read(VerifyAsync, done.Token);
        }
        catch (OperationCanceledException) when (done.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            // The handler has ended the read.
        }

        return (offset - firstOffset) * messageBytes;

        Task VerifyAsync(TopicMessage message, CancellationToken token)
        {
            var expected = Generate(_firstSeeds[(offset - 1) / _batchSize] + ((offset - 1) % _batchSize));
            if (message.Offset != offset || !message.Data.Span.SequenceEqual(expected.Span))
            {
                throw new CommandException($"The message at offset {offset} is missing or has the wrong content.");
            }

            offset++;
            return offset > _firstSeeds.LongLength * _batchSize || !condition()
                ? done.CancelAsync()
                : Task.CompletedTask;
        }
    }

    /// <summary>Returns a part of the output of SplitMix64. The parts of different seeds do not overlap.</summary>
    private ReadOnlyMemory<byte> Generate(long seed)
    {
        var data = new byte[messageBytes + sizeof(ulong) - 1];
        var words = MemoryMarshal.Cast<byte, ulong>(data.AsSpan());
        for (var i = 0; i < words.Length; i++)
        {
            var word = unchecked((ulong)((seed * words.Length) + i) * 0x9E3779B97F4A7C15);
            word = unchecked((word ^ (word >> 30)) * 0xBF58476D1CE4E5B9);
            word = unchecked((word ^ (word >> 27)) * 0x94D049BB133111EB);
            words[i] = word ^ (word >> 31);
        }

        return data.AsMemory(0, messageBytes);
    }
}
