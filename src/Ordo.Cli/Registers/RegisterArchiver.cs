using System.Globalization;
using Ordo.Cli.Api;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Registers;

/// <summary>Writes the numbers of a register to a new file, and has them removed once they are on the disk.</summary>
internal sealed class RegisterArchiver(ApiClient client, IReadOnlyList<ApiServerAddress> servers, string sequence)
{
    private const int MaxAttempts = 3;

    /// <summary>Archives all numbers, or those of one period, and gives a line that says what was done.</summary>
    /// <remarks>A number that is voided while they are written has all of it done again: nothing is removed that the
    /// file has otherwise.</remarks>
    /// <exception cref="CommandException">Nothing was removed, or nobody knows; the line says which.</exception>
    public async Task<string> ExportAndRemoveNumbersAsync(string? period, string file, CancellationToken stop)
    {
        EnsureValidDestination(file);
        for (var attemptsLeft = MaxAttempts; attemptsLeft > 0; attemptsLeft--)
        {
            var (position, lineCount) = await WriteArchiveFileAsync(period, file, stop);
            try
            {
                var body = JsonText.Serialize(
                    new { Position = long.Parse(position, CultureInfo.InvariantCulture), Period = period ?? "" }
                );
                var removed = client
                    .Send(new ApiRequest("POST", $"/v1/sequences/{sequence}/archive") { Body = body })
                    .GetRequiredInt64("removed");
                return $"archived {RegisterCsvFile.FormatNumberCount(removed)} in {file}{(removed < lineCount ? $"; {lineCount - removed} more that it has were archived by somebody else meanwhile" : "")}";
            }
            catch (RequestRejectedException rejection)
            {
                File.Delete(file);
                if (rejection.ErrorCode != "register-changed")
                {
                    throw;
                }
            }
            catch (CommandException failure)
            {
                throw new CommandException(
                    $"{file} has {RegisterCsvFile.FormatNumberCount(lineCount)}, which may still be in the register as well: {failure.Message}"
                );
            }
        }

        throw new CommandException(
            "Numbers were voided all the time while the file was written: nothing was archived. Try again at a calmer moment."
        );
    }

    private static void EnsureValidDestination(string file)
    {
        var error =
            file == "-" ? "An archive needs a file, which is flushed before anything is removed; --csv prints."
            : File.Exists(file) || Directory.Exists(file)
                ? $"'{file}' is there already, and stays as it is. Give another name."
            : !Directory.Exists(GetParentDirectory(file))
                ? $"There is no directory '{GetParentDirectory(file)}' for the archive."
            : null;
        if (error is not null)
        {
            throw new CommandException(error);
        }
    }

    /// <summary>
    /// The file gets its name when it is whole and on the disk; whoever has taken the name meanwhile keeps it.
    /// </summary>
    private async Task<(string Position, long LineCount)> WriteArchiveFileAsync(
        string? period,
        string file,
        CancellationToken stop
    )
    {
        var partial = $"{file}.{Guid.NewGuid():N}.partial";
        try
        {
            await using var output = OwnerOnlyFiles.CreateFile(partial);
            var query = period is null ? "" : $"?period={Uri.EscapeDataString(period)}";
            var position = await RegisterCsvFile.DownloadAsync(servers, sequence, query, output, stop)
                ?? throw new CommandException(ApiClient.InvalidResponseMessage);
            output.Flush(flushToDisk: true);
            output.Position = 0;
            var lineCount = RegisterCsvFile.ReadRows(new StreamReader(output)).LongCount() - 1;
            File.Move(partial, file);
            new PosixDisk(GetParentDirectory(file)).FlushDirectory();
            return (position, lineCount);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or TimeoutException)
        {
            throw new CommandException($"'{file}' was not written, and nothing was removed: {failure.Message}");
        }
        finally
        {
            File.Delete(partial);
        }
    }

    private static string GetParentDirectory(string file) => Path.GetDirectoryName(Path.GetFullPath(file))!;
}
