using System.Globalization;
using Ordo.Cli.Api;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Registers;

/// <summary>Writes the numbers of a register to a new file, and has them removed once they are on the disk.</summary>
internal sealed class RegisterArchive(ApiClient client, IReadOnlyList<ApiServer> servers, string sequence)
{
    private const int Tries = 3;

    /// <summary>Archives all numbers, or those of one period, and gives a line that says what was done.</summary>
    /// <remarks>A number that is voided while they are written has all of it done again: nothing is removed that the
    /// file has otherwise.</remarks>
    /// <exception cref="CommandException">Nothing was removed, or nobody knows; the line says which.</exception>
    public async Task<string> WriteAsync(string? period, string file, CancellationToken stop)
    {
        Refuse(file);
        for (var left = Tries; left > 0; left--)
        {
            var (position, lines) = await WriteOnceAsync(period, file, stop);
            try
            {
                var body = JsonText.Of(
                    new { Position = long.Parse(position, CultureInfo.InvariantCulture), Period = period ?? "" }
                );
                var removed = client
                    .Send(new ApiRequest("POST", $"/v1/sequences/{sequence}/archive") { Body = body })
                    .Number("removed");
                return $"archived {RegisterFile.Numbers(removed)} in {file}{(removed < lines ? $"; {lines - removed} more that it has were archived by somebody else meanwhile" : "")}";
            }
            catch (RefusedException refused)
            {
                File.Delete(file);
                if (refused.Code != "register-changed")
                {
                    throw;
                }
            }
            catch (CommandException failure)
            {
                throw new CommandException(
                    $"{file} has {RegisterFile.Numbers(lines)}, which may still be in the register as well: {failure.Message}"
                );
            }
        }

        throw new CommandException(
            "Numbers were voided all the time while the file was written: nothing was archived. Try again at a calmer moment."
        );
    }

    private static void Refuse(string file)
    {
        var wrong =
            file == "-" ? "An archive needs a file, which is flushed before anything is removed; --csv prints."
            : File.Exists(file) || Directory.Exists(file)
                ? $"'{file}' is there already, and stays as it is. Give another name."
            : !Directory.Exists(DirectoryOf(file)) ? $"There is no directory '{DirectoryOf(file)}' for the archive."
            : null;
        if (wrong is not null)
        {
            throw new CommandException(wrong);
        }
    }

    /// <summary>
    /// The file gets its name when it is whole and on the disk; whoever has taken the name meanwhile keeps it.
    /// </summary>
    private async Task<(string Position, long Lines)> WriteOnceAsync(
        string? period,
        string file,
        CancellationToken stop
    )
    {
        var partial = $"{file}.{Guid.NewGuid():N}.partial";
        try
        {
            await using var output = OwnerOnly.CreateFile(partial);
            var query = period is null ? "" : $"?period={Uri.EscapeDataString(period)}";
            var position = await RegisterFile.WriteAsync(servers, sequence, query, output, stop)
                ?? throw new CommandException(ApiClient.NoMember);
            output.Flush(flushToDisk: true);
            output.Position = 0;
            var lines = RegisterFile.Lines(new StreamReader(output)).LongCount() - 1;
            File.Move(partial, file);
            new PosixDisk(DirectoryOf(file)).FlushDirectory();
            return (position, lines);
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

    private static string DirectoryOf(string file) => Path.GetDirectoryName(Path.GetFullPath(file))!;
}
