using System.Globalization;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Tests.Shared;

public sealed class LinePrinterTests
{
    private const int QueueCapacity = 10;

    private static readonly LinePrinterOptions Options = new()
    {
        MaxQueuedLines = QueueCapacity,
        FormatDropNotice = droppedCount => string.Create(CultureInfo.InvariantCulture, $"lost {droppedCount}"),
        FlushOnDisposeTimeout = TimeSpan.FromMinutes(2),
    };

    [Fact]
    public async Task Full_queue_drops_the_oldest_lines_and_reports_the_count()
    {
        var lines = await PrintToBlockedWriterAsync(Options, 1 + QueueCapacity + 5);
        Assert.Equal(["0", "lost 5", .. Enumerable.Range(6, QueueCapacity).Select(FormatLine)], lines);
    }

    [Fact]
    public async Task Prints_no_drop_notice_without_drops_or_without_a_formatter()
    {
        Assert.Equal(
            Enumerable.Range(0, 1 + QueueCapacity).Select(FormatLine),
            await PrintToBlockedWriterAsync(Options, 1 + QueueCapacity)
        );
        Assert.Equal(
            1 + QueueCapacity,
            (await PrintToBlockedWriterAsync(Options with { FormatDropNotice = null }, 2 + QueueCapacity)).Length
        );
    }

    [Fact]
    public async Task Blocked_output_delays_disposal_only_until_the_close_timeout()
    {
        using var writer = new BlockingWriter();
        await using (var printer = new LinePrinter(writer, Options with { FlushOnDisposeTimeout = TimeSpan.Zero }))
        {
            printer.EnqueueLine("0");
        }

        writer.Unblock();
    }

    private static string FormatLine(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// Blocks the writer on the first line, queues the other lines, and returns what is finally written.
    /// </summary>
    private static async Task<string[]> PrintToBlockedWriterAsync(LinePrinterOptions options, int count)
    {
        using var writer = new BlockingWriter();
        await using (var printer = new LinePrinter(writer, options))
        {
            printer.EnqueueLine(FormatLine(0));
            await writer.FirstWriteStartedTask;
            for (var number = 1; number < count; number++)
            {
                printer.EnqueueLine(FormatLine(number));
            }

            writer.Unblock();
        }

        return writer.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>Blocks every write until the test calls <see cref="Unblock"/>.</summary>
    private sealed class BlockingWriter : StringWriter
    {
        private readonly TaskCompletionSource _firstWriteStartedSignal = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        private readonly TaskCompletionSource _unblockSignal = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task FirstWriteStartedTask => _firstWriteStartedSignal.Task;

        public void Unblock() => _unblockSignal.TrySetResult();

        public override void WriteLine(string? value)
        {
            _firstWriteStartedSignal.TrySetResult();
            _unblockSignal.Task.GetAwaiter().GetResult(); // WriteLine is synchronous, so it must block.
            base.WriteLine(value);
        }
    }
}
