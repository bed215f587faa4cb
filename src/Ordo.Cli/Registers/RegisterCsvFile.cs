using System.Text;
using Microsoft.VisualBasic.FileIO;
using Ordo.Cli.Api;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

/// <summary>A register as a file with commas, and the lines of such files.</summary>
internal static class RegisterCsvFile
{
    private const string CsvMediaType = "text/csv";
    private const int ColumnCount = 8;

    /// <summary>Writes the register as it is at one position, and gives that.</summary>
    public static async Task<string?> DownloadAsync(
        IReadOnlyList<ApiServerAddress> servers,
        string sequence,
        string query,
        Stream output,
        CancellationToken stop
    ) =>
        await Downloader.DownloadAsync(
            servers,
            $"the register of '{sequence}'",
            $"/v1/sequences/{sequence}/register{query}",
            CsvMediaType,
            output,
            stop
        );

    /// <summary>Reads the register by a temporary file: it may be larger than memory is to spare.</summary>
    public static async Task DownloadAndReadRowsAsync(
        IReadOnlyList<ApiServerAddress> servers,
        string sequence,
        string query,
        Action<RegisterCsvRow> onRow,
        CancellationToken stop
    )
    {
        await using var file = new FileStream(
            Path.GetTempFileName(), // Only its owner can read it.
            new FileStreamOptions
            {
                Mode = FileMode.Open,
                Access = FileAccess.ReadWrite,
                Options = FileOptions.DeleteOnClose,
            }
        );
        try
        {
            await DownloadAsync(servers, sequence, query, file, stop);
        }
        catch (IOException failure)
        {
            throw new CommandException($"The register was not read: {failure.Message}");
        }

        file.Position = 0;
        foreach (var fields in ReadRows(new StreamReader(file, Encoding.UTF8)).Skip(1))
        {
            onRow(new RegisterCsvRow(fields));
        }
    }

    /// <summary>Reads an archive of before.</summary>
    /// <exception cref="CommandException">It cannot be read, or is none.</exception>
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
                ? [.. lines.Skip(1).Select(static fields => new RegisterCsvRow(fields))]
                : throw new CommandException($"'{file}' is no archive of a register.");
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or InvalidDataException or ArgumentException)
        {
            throw new CommandException($"'{file}' cannot be read: {failure.Message}");
        }
    }

    public static string FormatNumberCount(long count) => count == 1 ? "1 number" : $"{count} numbers";

    /// <summary>The fields of each line, separated by commas, semicolons or tabs as tables are exported.</summary>
    /// <exception cref="InvalidDataException">A line has a quote without its partner.</exception>
    public static IEnumerable<string[]> ReadRows(TextReader text, params string[] separators)
    {
        using var parser = new TextFieldParser(text) { TrimWhiteSpace = separators.Length > 0 };
        parser.SetDelimiters(separators.Length > 0 ? separators : [","]);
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
            throw new InvalidDataException($"Line {parser.ErrorLineNumber} has a quote that does not end.", failure);
        }
    }
}

/// <summary>One number of a register.</summary>
internal readonly record struct RegisterCsvRow(string[] Fields)
{
    public string FormattedNumber => CsvFormulaEscaper.Unescape(Fields[0]);
    public string Period => Fields[1];
    public string DocumentDate => Fields[3];
    public string IssuedAt => Fields[4];
    public string IdempotencyKey => CsvFormulaEscaper.Unescape(Fields[5]);
    public bool IsVoid => Fields[6].Length > 0 || VoidReason.Length > 0;
    public string VoidReason => CsvFormulaEscaper.Unescape(Fields[7]);
}
