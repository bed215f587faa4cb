using System.Text;
using Ordo.Server.Features;

namespace Ordo.Fuzzer.Targets;

/// <summary>
/// Checks that a file of numbers is read or rejected, and that nothing in it can hide a row that follows it.
/// </summary>
internal sealed class NumberFileTarget : FuzzTarget
{
    private const string LastNumber = "R-987654321";

    private static readonly string[] Seeds =
    [
        "R-1\nr-2\r'R-3\r\n(3 rows)\n",
        "invoices,R-1\norders,17\nlater,none\n",
        "Sales 2026;;\nDate;Invoice;Note\n2026-12-31;=\"R-1\";\"two\nlines\"\n;NULL;12\" pipe\nTotal;;5\n",
        "sep=,\nsequence,number\ninvoices,R-1\nnumber,sequence\n7,orders\n",
        "+--------+\n| number |\n+--------+\n| R-1    |\n",
        "number,period,id\nR-\\u0031,all,1\n",
    ];

    public override IEnumerable<byte[]> CreateSeeds() => Seeds.Select(Encoding.UTF8.GetBytes);

    protected override bool Execute(byte[] input)
    {
        var shapes = new Dictionary<string, NumberShape>(StringComparer.Ordinal)
        {
            ["invoices"] = new(["R-{id}"]),
            ["orders"] = new([NumberShape.PlainIdFormat]),
        };
        var check = NumberFileOptions.ForOneSequence("invoices", shapes["invoices"], column: null);
        _ = Read(input, new NumberFileOptions(shapes, Sequence: null, Column: null, ReadsAllSequences: true));
        _ = Read(input, new NumberFileOptions(shapes, "orders", Column: "2", ReadsAllSequences: true));
        _ = Read(input, NumberFileOptions.ForOneSequence("orders", shapes["orders"], column: null));

        // After the byte order mark of UTF-16 or UTF-32, the added bytes would be other characters.
        if (input is not [0 or 0xFE or 0xFF, ..])
        {
            var rows = Read([.. input, .. Encoding.UTF8.GetBytes($"\n{LastNumber}\n")], check);
            Check(rows is null or [.., { Number: LastNumber }], "The reader has skipped the last number.");
        }

        return Read(input, check) is not null;
    }

    /// <summary>Returns null if the file is rejected.</summary>
    private static List<NumberRow>? Read(byte[] file, NumberFileOptions options)
    {
        try
        {
            using var stream = new MemoryStream(file);
            return [.. new NumberFileReader(options, onStrayNumber: _ => { }).Read(stream)];
        }
        catch (NumberFileException)
        {
            return null;
        }
    }
}
