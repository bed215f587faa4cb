using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Ordo.Cli.Commands;
using Ordo.Server.Features;
using Ordo.StateMachine;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Tests.Commands;

/// <summary>Limits the memory that formatting one row allocates, because an export can have millions.</summary>
public sealed class ExportAllocationTests
{
    private const int MaxBytesPerRow = 1200;

    private static readonly Timestamp Time = new() { Seconds = 1_800_000_000, Nanos = 7_000_000 };

    [Fact]
    public void Register_entry_as_CSV_needs_little_memory()
    {
        var entry = new Proto.RegisterEntry
        {
            Number = "INV-2027-00017",
            Period = "2027",
            Id = 17,
            Date = "2027-01-15",
            Kind = Proto.EntryKind.Issued,
            CreatedAt = Time,
        };
        AssertCheap("INV-2027-00017,2027,17,2027-01-15,2027-01-15T08:00:00.007Z,,,,issued,,,,,,,\n", () =>
            default(RegisterCsvFormat).FormatLine(RegisterCsv.ToFields(entry))
        );
    }

    [Fact]
    public void Message_as_JSON_needs_little_memory_even_after_a_large_one()
    {
        var data = new string('x', 100_000);
        var large = JsonOutput.Format(new Proto.Message { Data = ByteString.CopyFromUtf8(data) });
        Assert.Contains($"\"{data}\"", large, StringComparison.Ordinal);

        var message = new Proto.Message { Data = ByteString.CopyFromUtf8(data[..60]) };
        AssertCheap(large.Replace(data, data[..60], StringComparison.Ordinal), () => JsonOutput.Format(message));
    }

    private static void AssertCheap(string expected, Func<string> format)
    {
        Assert.Equal(expected, format());
        var before = GC.GetAllocatedBytesForCurrentThread();
        format();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, MaxBytesPerRow);
    }
}
