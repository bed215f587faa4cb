using System.Text;
using System.Text.Json;

namespace Ordo.EndToEnd.Tests;

/// <summary>Checks one list in the shapes of several programs, with the CLI and the console's route.</summary>
[Part(TestPart.Variants)]
public sealed class AccountingExportTests(SharedMember shared)
{
    private static readonly string[] Numbers = ["R-26-001", "R-26-002", "R-26-002", "R-26-003", "X-77", "R-26-099"];

    private static readonly string[] Differences =
    [
        "R-26-002 duplicate",
        "X-77 foreign",
        "R-26-099 foreign",
        "R-26-003 void-in-use",
        "R-26-004 unused",
        "R-26-005 unused",
    ];

    /// <summary>A bar stands for the separator, and # for the number. The last line repeats for each invoice.</summary>
    private static readonly Dictionary<string, (char Separator, string[] Lines)> Exports = new(StringComparer.Ordinal)
    {
        ["DATEV"] = (
            ';',
            [
                "\"EXTF\"|700|21|\"Buchungsstapel\"|13|20270109080000000||\"RE\"|\"\"|1001|20260101",
                "Umsatz|Soll/Haben-Kennzeichen|Konto|Gegenkonto (ohne BU-Schlüssel)|Belegdatum|Belegfeld 1|Belegfeld 2",
                "\"119,00\"|\"S\"|10001|8400|3112|\"#\"|\"\"",
            ]
        ),
        ["FEC"] = (
            '\t',
            [
                "JournalCode|JournalLib|EcritureNum|EcritureDate|CompteNum|PieceRef|EcritureLib|Debit|Credit",
                "VE|Ventes|17|20261231|411000|#|Facture # réglée|\"120,00\"|\"0,00\"",
            ]
        ),
        ["Xero"] = (
            ',',
            [
                "*ContactName|POAddressLine1|*InvoiceNumber|Reference|*InvoiceDate|Total|Status",
                "\"Example, Ltd\"|\"1 High Street\nTown\"|#|PO-9|31/12/2026|120.0000|Paid",
            ]
        ),
        ["Stripe"] = (
            ',',
            ["id|Amount Due|Customer|Date (UTC)|Number|Paid", "in_1a2b|120.00|cus_3c4d|2026-12-31 09:00|#|true"]
        ),
        ["GSTR-1"] = (
            ',',
            [
                "Summary For B2B(4)|||||",
                "No. of Recipients||No. of Invoices||Total Invoice Value|",
                "1||6||708.00|",
                "GSTIN/UIN of Recipient|Receiver Name|Invoice Number|Invoice date|Invoice Value|Rate",
                "29AAAAA0000A1Z5|Example Traders|#|31-Dec-26|118.00|18",
            ]
        ),
    };

    public static TheoryData<string> Programs => [.. Exports.Keys];

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task Export_and_its_variants_give_the_same_differences(string program)
    {
        var cluster = await shared.GetClusterAsync();
        var sequence = SharedMember.CreateUniqueName();
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", sequence, "--format", "R-{yy}-{id:000}");
        await cluster.RunOrdoAndGetOutputAsync("next", sequence, "--date", "2026-12-31", "--count", "5");
        await cluster.RunOrdoAndGetOutputAsync("seq", "void", sequence, "R-26-003", "--reason", "Jam");
        var (separator, lines) = Exports[program];
        var rows = Numbers.Select(number => lines[^1].Replace("#", number, StringComparison.Ordinal));
        var text = string.Concat(lines[..^1].Concat(rows).Select(line => $"{line}\r\n"));
        var original = text.Replace('|', separator);
        string[] variants =
        [
            original,
            $"Sales 2026{separator}\r\n\r\n{original}",
            original.ToUpperInvariant(),
            original.ToLowerInvariant(),
            .. ",;\t|".Where(other => other != separator).Select(other => text.Replace('|', other)),
        ];

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var url = $"http://{cluster.GetMemberClient(1).ApiAddress}/v1/sequences/{sequence}/register/check";
        var path = Path.Combine(cluster.WorkingDirectory, $"{sequence}.csv");
        foreach (var file in variants.Select(Encoding.Latin1.GetBytes))
        {
            await File.WriteAllBytesAsync(path, file, TestCancellationToken);
            var cli = await cluster.RunOrdoAsync("seq", "check", sequence, "--used", path, "--json");
            using var content = new ByteArrayContent(file);
            using var response = await http.PostAsync(url, content, TestCancellationToken);
            var json = await response.Content.ReadAsStringAsync(TestCancellationToken);

            Assert.Equal([json], cli.OutputLines);
            using var result = JsonDocument.Parse(json);
            var differences = result.RootElement.GetProperty("differences").EnumerateArray();
            Assert.Equal(
                Differences,
                differences.Select(item => $"{item.GetProperty("number")} {item.GetProperty("kind")}"),
                StringComparer.OrdinalIgnoreCase
            );
        }
    }
}
