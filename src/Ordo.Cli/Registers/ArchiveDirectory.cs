using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Registers;

/// <summary>A directory of archives, with one subdirectory for each sequence and one file for each period.</summary>
/// <remarks>
/// The directory holds no record of progress. Each run reads the register again, so a run may be killed at any point,
/// and the cluster may be restored between two runs.
/// </remarks>
internal sealed partial class ArchiveDirectory(string path)
{
    private const string LockFileName = ".lock";
    private const int NameHashBytes = 4;

    private static readonly TimeSpan LockPollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Creates the directory if it is missing, and waits until no other run uses it.</summary>
    /// <remarks>
    /// A run deletes its new file if the cluster rejects the archiving. The lock keeps another run from relying on that
    /// file. The operating system releases the lock when the process ends.
    /// </remarks>
    public async Task<IDisposable> LockAsync(CancellationToken stop)
    {
        if (File.Exists(path))
        {
            throw new CommandException($"'{path}' is a file. Pass a directory to --to.");
        }

        var disk = PosixDisk.CreateDirectory(path);
        var fileLock = disk.TryLockFile(LockFileName);
        if (fileLock is null)
        {
            StandardError.WriteLine($"Waiting for another 'ordo seq archive' that is writing to '{path}'.");
        }

        while (fileLock is null)
        {
            await Task.Delay(LockPollInterval, stop);
            fileLock = disk.TryLockFile(LockFileName);
        }

        return fileLock;
    }

    public string GetSequencePath(string sequenceName) => Path.Combine(path, GetDirectoryName(sequenceName));

    /// <summary>Creates the subdirectory of a sequence, and deletes the incomplete files of killed runs.</summary>
    public void Prepare(string sequenceName)
    {
        var sequencePath = GetSequencePath(sequenceName);
        OwnerOnlyFiles.CreateDirectory(sequencePath);

        // Flush even if the subdirectory existed, because the run that created it may have been killed.
        new PosixDisk(path).FlushDirectory();
        foreach (var partialFile in Directory.GetFiles(sequencePath, "*.csv.*.partial"))
        {
            File.Delete(partialFile);
        }
    }

    /// <summary>Archives a period in PERIOD.csv. If that name is taken, uses PERIOD_2.csv, and so on.</summary>
    /// <returns>The result, or null if another client has already archived the period.</returns>
    public async Task<ArchiveResult?> ArchiveAsync(ISequence sequence, string period, CancellationToken stop)
    {
        var sequencePath = GetSequencePath(sequence.Name);
        var earlierFiles = new List<string>();
        var file = Path.Combine(sequencePath, $"{period}.csv");
        while (Path.Exists(file))
        {
            earlierFiles.Add(file);
            file = Path.Combine(sequencePath, $"{period}_{earlierFiles.Count + 1}.csv");
        }

        var result = await RegisterArchiver.ArchiveAsync(sequence, period, file, earlierFiles, stop);
        if (result.Written == 0)
        {
            File.Delete(result.File);
            return null;
        }

        return result;
    }

    /// <summary>Returns a name that is valid on every file system, and unique even on one that ignores case.</summary>
    /// <remarks>Escaping each character could exceed 255 bytes. No sequence name contains '~'.</remarks>
    internal static string GetDirectoryName(string sequenceName)
    {
        if (!UnportableNameRegex().IsMatch(sequenceName))
        {
            return sequenceName;
        }

        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(sequenceName));
        return $"{sequenceName.Replace(':', '_').Replace('.', '_')}~{Convert.ToHexStringLower(hash, 0, NameHashBytes)}";
    }

    /// <summary>Matches a capital letter, a colon, a dot at either end, or the name of a Windows device.</summary>
    [GeneratedRegex(@"[A-Z:]|^\.|\.$|^(con|prn|aux|nul|com\d|lpt\d)(\.|$)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex UnportableNameRegex();
}
