using System.Security.Cryptography;
using Ordo.Cli.Clients;
using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Registers;

/// <summary>
/// Writes the entries of a register to a new file. Once the file is durable, the entries are deleted from the register.
/// </summary>
internal static class RegisterArchiver
{
    private const int MaxAttempts = 3;
    private const int BufferSizeInChars = 16 * 1024;

    /// <summary>Archives all entries, or those of one period, in a file that the user has named.</summary>
    public static async Task<ArchiveResult> ArchiveAsync(ISequence sequence, string? period, string file)
    {
        // Turn Ctrl-C into a cancellation instead of an immediate exit, so that the partial file is deleted.
        using var stop = new ShutdownSignals();
        return await ArchiveAsync(sequence, period, file, earlierFiles: [], stop.ShutdownToken);
    }

    /// <summary>Archives all entries, or those of one period.</summary>
    /// <remarks>
    /// Another client may void a number that is already in the file. The file is then outdated, so the cluster refuses
    /// to delete the entries. In that case, this method writes the file again.
    /// </remarks>
    /// <param name="earlierFiles">
    /// Archives that an interrupted run may have left. If one of them has exactly the entries of the register, it is
    /// used instead of a new file.
    /// </param>
    public static async Task<ArchiveResult> ArchiveAsync(
        ISequence sequence,
        string? period,
        string newFile,
        IReadOnlyList<string> earlierFiles,
        CancellationToken stop
    )
    {
        var newPath = ResolveDestination(newFile);
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var (file, position, written) = await WriteFileAsync(sequence, period, newFile, earlierFiles, stop);
            try
            {
                var deleted = period is null
                    ? await sequence.ArchiveAllEntriesAsync(position, CancellationToken.None)
                    : await sequence.ArchiveEntriesAsync(position, period, CancellationToken.None);
                return new ArchiveResult(file, written, deleted);
            }
            catch (OrdoRejectedException rejection)
            {
                // A rejection guarantees that no entry was deleted, so a new file can be deleted. After any other
                // failure, the file may be the only copy of the entries.
                if (file == newFile)
                {
                    File.Delete(newPath);
                }

                if (rejection.ErrorCode != OrdoErrorCode.RegisterChanged)
                {
                    throw;
                }
            }
            catch (OrdoException failure)
            {
                throw RequestFailedException.From(
                    failure,
                    $"The archive {file} was written and contains "
                        + $"{RegisterCsvFile.FormatNumberCount(written)}. Keep this file. Its entries may or may "
                        + "not still be in the register, because the request to delete them was not confirmed: "
                        + ClientErrors.GetMessage(failure)
                );
            }
        }

        throw new RequestFailedException(
            OrdoErrorCode.RegisterChanged,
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
                    + "on disk before they are deleted from the register. To print the numbers, use --csv."
            );
        }

        return Path.Exists(target.FullPath)
            ? throw new CommandException($"'{file}' already exists and was not changed. Choose another name.")
            : target.FullPath;
    }

    /// <summary>Writes the register durably to a file, which must not exist, unless an earlier file is equal.</summary>
    private static async Task<(string File, long Position, long Count)> WriteFileAsync(
        ISequence sequence,
        string? period,
        string file,
        IReadOnlyList<string> earlierFiles,
        CancellationToken stop
    )
    {
        try
        {
            using var output = new PendingFile(file, isSecret: true);
            await using var writer = new StreamWriter(output.Stream, bufferSize: BufferSizeInChars, leaveOpen: true);
            var pages = sequence.ListEntryPagesAsync(new RegisterFilter { Period = period }, cancellationToken: stop);
            var (listedAt, count, _) = await RegisterCsvFile.WriteAsync(pages, writer);
            var position = listedAt ?? throw new IOException("The member did not send the position of the register.");
            await writer.FlushAsync(stop);
            if (earlierFiles.FirstOrDefault(earlier => HasContent(earlier, output.Stream)) is { } equalFile)
            {
                FlushExistingFile(equalFile);
                return (equalFile, position, count);
            }

            output.Commit(overwrite: false);
            return (file, position, count);
        }
        catch (Exception failure)
            when (failure
                    is IOException
                        or UnauthorizedAccessException
                        or OrdoUnavailableException
                        or OperationCanceledException
            )
        {
            var message = $"'{file}' was not written, and nothing was deleted from the register: {failure.Message}";
            throw failure is OrdoException unavailable
                ? RequestFailedException.From(unavailable, message)
                : new CommandException(message);
        }
    }

    private static bool HasContent(string file, Stream content)
    {
        if (new FileInfo(file) is not { Exists: true } info || info.Length != content.Length)
        {
            return false;
        }

        using var existing = info.OpenRead();
        content.Position = 0;
        return SHA256.HashData(existing).SequenceEqual(SHA256.HashData(content));
    }

    /// <summary>The process that wrote the file may have been killed before the file was durable.</summary>
    private static void FlushExistingFile(string file)
    {
        // Only Windows needs write access for a flush. Elsewhere, the user may have made the archive read-only.
        var access = OperatingSystem.IsWindows() ? FileAccess.ReadWrite : FileAccess.Read;
        using var handle = File.OpenHandle(file, FileMode.Open, access);
        FileFlush.FlushFile(handle, file);
        new PosixDisk(Path.GetDirectoryName(Path.GetFullPath(file))!).FlushDirectory();
    }
}

/// <param name="Written">How many entries the file has.</param>
/// <param name="ArchivedCount">How many entries were deleted. Another client may have archived the others.</param>
internal sealed record ArchiveResult(string File, long Written, long ArchivedCount)
{
    public string Summary
    {
        get
        {
            var overlap =
                ArchivedCount < Written
                    ? $"; the file also has {Written - ArchivedCount} more that another client had already archived"
                    : "";
            return $"archived {RegisterCsvFile.FormatNumberCount(ArchivedCount)} in {File}{overlap}";
        }
    }
}
