using Microsoft.VisualBasic.FileIO;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Features;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

/// <summary>Writes and reads registers as CSV (RFC 4180), in the same form as the HTTP API.</summary>
internal static class RegisterCsvFile
{
    private const int ColumnCount = 8;

    /// <summary>Writes a register. Nothing is written if the read fails before its first page.</summary>
    /// <returns>
    /// The position in the cluster's log at which the register was read, and the number of entries written.
    /// A filtered register has no position. If a limit ended the read, the result also says where to continue.
    /// </returns>
    public static async Task<(long? Position, long Count, string? NextAfter)> WriteAsync(
        IAsyncEnumerable<RegisterEntryPage> pages,
        TextWriter output,
        RegisterCsvFormat format = default
    )
    {
        long? position = null;
        string? nextAfter = null;
        var hasHeader = false;
        long count = 0;
        await foreach (var page in pages)
        {
            nextAfter = page.NextAfter;
            if (!hasHeader)
            {
                await output.WriteAsync(format.Header);
                hasHeader = true;
            }

            foreach (var entry in page.Entries)
            {
                await output.WriteAsync(format.FormatLine(RegisterCsvRow.From(entry).Fields));
            }

            position ??= page.Position;
            count += page.Entries.Count;
        }

        return (position, count, nextAfter);
    }

    /// <summary>Reads an archive, which is a CSV file of numbers that were moved out of a register.</summary>
    /// <exception cref="CommandException">The file is unreadable, or is not an archive.</exception>
    public static IReadOnlyList<RegisterCsvRow> ReadArchive(string file)
    {
        try
        {
            using var text = new StreamReader(file);
            var lines = ReadRows(text).ToList();
            return
                lines is [{ Length: ColumnCount } header, ..]
                && header[0] == "number"
                && lines.TrueForAll(line => line.Length == ColumnCount)
                ?
                [
                    .. lines
                        .Skip(1)
                        .Select(static fields => new RegisterCsvRow([
                            .. fields.Select(field => CsvFormulaEscaper.Unescape(field)),
                        ])),
                ]
                : throw new CommandException(
                    $"'{file}' is not a register archive. Use a CSV file that Ordo wrote with --archive."
                );
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or InvalidDataException or ArgumentException)
        {
            throw new CommandException($"'{file}' cannot be read: {failure.Message}");
        }
    }

    public static string FormatNumberCount(long count) => count == 1 ? "1 number" : $"{count} numbers";

    /// <summary>Reads the fields of each line.</summary>
    /// <exception cref="InvalidDataException">A line has an unmatched quote.</exception>
    private static IEnumerable<string[]> ReadRows(TextReader text)
    {
        using var parser = new TextFieldParser(text) { TrimWhiteSpace = false };
        parser.SetDelimiters(",");
        while (!parser.EndOfData)
        {
            yield return ReadFields(parser);
        }
    }

    private static string[] ReadFields(TextFieldParser parser)
    {
        try
        {
            return parser.ReadFields() ?? [];
        }
        catch (MalformedLineException failure)
        {
            throw new InvalidDataException($"Line {parser.ErrorLineNumber} has an unmatched quote.", failure);
        }
    }
}

/// <summary>One entry of a register as CSV fields, without quotes or escapes.</summary>
internal readonly record struct RegisterCsvRow(string[] Fields)
{
    public string Number => Fields[0];
    public string Period => Fields[1];
    public string Date => Fields[3];
    public string IdempotencyKey => Fields[5];
    public bool IsVoid => Fields[6].Length > 0 || VoidReason.Length > 0;
    public string VoidReason => Fields[7];

    public static RegisterCsvRow From(RegisterEntry entry) =>
        new([.. RegisterCsv.ToFields(entry.ToProto()).Select(field => field ?? "")]);
}
