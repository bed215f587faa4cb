using Ordo.Cli.Commands;
using Ordo.CommandLine;
using Ordo.Server;
using Ordo.Server.Features;

namespace Ordo.Cli.Files;

/// <summary>Reads a file of the numbers in use, and reports all skipped rows on standard error.</summary>
internal static class NumberFileInput
{
    /// <param name="path">The file, or <c>-</c> for standard input.</param>
    /// <param name="onlySequence">The sequence whose numbers to return, or null if each row must name its own.</param>
    /// <exception cref="CommandException">The file cannot be read.</exception>
    public static IEnumerable<NumberRow> Read(string path, string? onlySequence = null)
    {
        var reader = new NumberFileReader(onlySequence);
        using var input = new StreamReader(path == "-" ? Console.OpenStandardInput() : Try(() => File.OpenRead(path)));
        using var rows = reader.Read(input).WithProgress().GetEnumerator();
        var hasRows = false;
        while (Try(rows.MoveNext))
        {
            hasRows = true;
            yield return rows.Current;
        }

        ReportIf(reader.HasHeader, $"Skipped the header {ClientInputText.QuoteAndTruncate(reader.FirstRow)}.");
        ReportIf(reader.EmptyRowCount > 0, $"Rows without a number: {reader.EmptyRowCount:N0}.");
        ReportIf(reader.OtherSequenceRowCount > 0, $"Rows of other sequences: {reader.OtherSequenceRowCount:N0}.");
        ReportIf(
            reader.OtherSequenceRowCount > 0 && !hasRows,
            "If the rows are not sequence,number, add a header that names the column 'number'."
        );
        ReportIf(reader.MayBeCutOff, "The file does not end with a line break. Check that it was not cut off.");

        T Try<T>(Func<T> read)
        {
            try
            {
                return read();
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw new CommandException($"'{path}' cannot be read: {failure.Message}");
            }
        }
    }

    private static void ReportIf(bool condition, string message)
    {
        if (condition)
        {
            StandardError.WriteLine(message);
        }
    }
}
