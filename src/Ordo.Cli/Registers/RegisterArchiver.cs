using Ordo.Cli.Clients;
using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Registers;

/// <summary>
/// Writes the entries of a register to a new file. Once the file is durable, the entries are removed from the register.
/// </summary>
internal static class RegisterArchiver
{
    private const int MaxAttempts = 3;
    private const int BufferSizeInChars = 16 * 1024;

    /// <summary>Archives all entries, or those of one period.</summary>
    /// <remarks>
    /// Another client may void a number that is already in the file. The file is then outdated, so the cluster refuses
    /// to remove the entries. In that case, this method writes the file again.
    /// </remarks>
    public static async Task<(long Removed, string Summary)> ArchiveAsync(
        ISequence sequence,
        string? period,
        string file
    )
    {
        var path = ResolveDestination(file);

        // Turn Ctrl-C into a cancellation instead of an immediate exit, so that the partial file is deleted.
        using var stop = new ShutdownSignals();
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var (position, written) = await WriteFileAsync(sequence, period, file, stop.ShutdownToken);
            try
            {
                var removed = await sequence.ArchiveAsync(position, period, CancellationToken.None);
                var overlap =
                    removed < written
                        ? $"; the file also contains {written - removed} more that another client had already archived"
                        : "";
                return (removed, $"archived {RegisterCsvFile.FormatNumberCount(removed)} in {file}{overlap}");
            }
            catch (OrdoRejectedException rejection)
            {
                // A rejection guarantees that no entry was removed, so the file can be deleted. After any other
                // failure, the file may be the only copy of the entries.
                File.Delete(path);
                if (rejection.ErrorCode != OrdoErrorCode.RegisterChanged)
                {
                    throw;
                }
            }
            catch (OrdoException failure)
            {
                throw new CommandException(
                    $"The archive {file} was written and contains "
                        + $"{RegisterCsvFile.FormatNumberCount(written)}. Keep this file. Its entries may or may "
                        + "not still be in the register, because the request to remove them was not confirmed: "
                        + ClientErrors.GetMessage(failure)
                );
            }
        }

        throw new CommandException(
            "Nothing was archived, because every attempt was interrupted: another client voided numbers "
                + "while the archive file was being written. Try again later."
        );
    }

    /// <summary>Checks that the archive will be a new regular file, and returns its full path.</summary>
    private static string ResolveDestination(string file)
    {
        var directory = Path.GetDirectoryName(Path.GetFullPath(file));
        if (!Directory.Exists(directory))
        {
            throw new CommandException(
                $"There is no directory '{directory}' for the archive. Create the directory first."
            );
        }

        var target = OutputTarget.Resolve(file);
        if (target.IsStream)
        {
            throw new CommandException(
                "--archive needs a file and cannot write to standard output, a pipe or a device. The numbers must be "
                    + "on disk before they are removed from the register. To print the numbers, use --csv."
            );
        }

        return Path.Exists(target.FullPath)
            ? throw new CommandException($"'{file}' already exists and was not changed. Choose another name.")
            : target.FullPath;
    }

    /// <summary>Writes the register durably to a file, which must not exist.</summary>
    private static async Task<(ulong Position, long Count)> WriteFileAsync(
        ISequence sequence,
        string? period,
        string file,
        CancellationToken stop
    )
    {
        try
        {
            using var output = new PendingFile(file, isSecret: true);
            await using var writer = new StreamWriter(output.Stream, bufferSize: BufferSizeInChars, leaveOpen: true);
            var pages = sequence.ReadRegisterAsync(new RegisterFilter { Period = period }, cancellationToken: stop);
            var written = await RegisterCsvFile.WriteAsync(pages, writer);
            await writer.FlushAsync(stop);
            output.Commit(overwrite: false);
            return written;
        }
        catch (Exception failure)
            when (failure
                    is IOException
                        or UnauthorizedAccessException
                        or OrdoUnavailableException
                        or OperationCanceledException
            )
        {
            throw new CommandException(
                $"'{file}' was not written, and nothing was removed from the register: {failure.Message}"
            );
        }
    }
}
