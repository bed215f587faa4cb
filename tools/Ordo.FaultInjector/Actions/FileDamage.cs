using System.Buffers.Binary;

namespace Ordo.FaultInjector;

/// <summary>Damages one file of one member.</summary>
/// <remarks>The tables of the live database are hard links to snapshot files, so they share their damage.</remarks>
internal static class FileDamage
{
    private const string DamageError = "is damaged";
    private const string SnapshotExtension = ".snap";

    public static Task FlipBitAsync(ActionContext context) =>
        KillAndDamageAsync(context, "flipped a bit", (file, offset) => FlipBit(context, file, offset));

    public static Task TruncateAsync(ActionContext context) =>
        KillAndDamageAsync(context, "truncated", (file, offset) => file.SetLength(offset));

    /// <summary>Deletes a snapshot file of a killed member, which must notice that when it starts.</summary>
    public static Task DeleteAsync(ActionContext context)
    {
        var host = context.PickMember().Host;
        return ProcessFaults.KillAsync(context, host, () =>
        {
            if (PickSnapshotFile(context, host) is { } path)
            {
                File.Delete(path);
                context.Record("missing file", $"{host}, {Path.GetFileName(path)}", context.Now);
            }

            return Task.CompletedTask;
        });
    }

    /// <summary>Flips a bit in a snapshot file of a running member.</summary>
    public static async Task RotAsync(ActionContext context)
    {
        var host = context.PickMember().Host;
        DamagedFile? damaged = null;

        // The member may delete the chosen file at any time, and a new member has no snapshot yet.
        await Retry.UntilSuccessAsync("Damaging a file", () => host.Server.WithProcessAsync(Flip), context.Deadline);
        await WaitUntilRepairedAsync(context, damaged!);

        Task Flip(TestChildProcess? _)
        {
            var path = PickSnapshotFile(context, host) ?? throw new FileNotFoundException($"{host} has no snapshot.");
            damaged = Damage(context, host, path, "bit rot", (file, offset) => FlipBit(context, file, offset));
            return Task.CompletedTask;
        }
    }

    private static async Task KillAndDamageAsync(
        ActionContext context,
        string description,
        Action<FileStream, int> damage
    )
    {
        var member = context.PickMember();
        var server = member.Host.Server;
        var mustRepairItself = false;
        DamagedFile? damaged = null;
        await ProcessFaults.KillAsync(context, member.Host, () =>
        {
            // Choose the kind first, so that the many files of the history do not crowd out the log.
            var kinds = ListFiles(member.Host).GroupBy(file => Path.GetExtension(file), (_, files) => files.ToList());
            var path = context.Random.Pick<string>(context.Random.Shuffled(kinds)[0]);

            // A member repairs its log and its snapshot, but not its identity or its record of the last batch in etcd.
            mustRepairItself = Path.GetFileName(path) is not ("member" or "etcd");
            if (!mustRepairItself)
            {
                server.ExpectedErrors.Add(DamageError);
            }

            damaged = Damage(context, member.Host, path, description, damage);
            return Task.CompletedTask;
        });
        if (Path.GetExtension(damaged!.Path) == SnapshotExtension)
        {
            await WaitUntilRepairedAsync(context, damaged);
        }

        if (mustRepairItself)
        {
            return;
        }

        // The member either tolerates the damage, or refuses to start and has to be replaced.
        await Retry.UntilSuccessAsync(
            $"Starting the damaged {member.Host}",
            () => HasRefused() ? Task.CompletedTask : context.Run.Probe.CheckReadyAsync(member.Host),
            context.Deadline
        );
        if (HasRefused())
        {
            await Membership.ReplaceAsync(context, member);
        }

        bool HasRefused() => server.ObservedErrors.Contains(DamageError);
    }

    private static DamagedFile Damage(
        ActionContext context,
        Host host,
        string path,
        string description,
        Action<FileStream, int> damage
    )
    {
        var content = File.ReadAllBytes(path);
        var offset = context.Random.Next(Path.GetExtension(path) == ".log" ? FindLastRecord(content) : content.Length);
        using var file = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        damage(file, offset);
        file.Flush(flushToDisk: true);
        var detail = $"{host}, {Path.GetFileName(path)}, {description} at byte {offset}";
        context.Record("damaged file", detail, context.Now);
        return new DamagedFile(path, content);
    }

    private static void FlipBit(ActionContext context, FileStream file, int offset)
    {
        file.Position = offset;
        var flipped = file.ReadByte() ^ (1 << context.Random.Next(8));
        file.Position = offset;
        file.WriteByte((byte)flipped);
    }

    /// <summary>
    /// Waits until a snapshot file is gone or intact again. A member looks healthy until it reads the damage, so the
    /// next rounds could otherwise damage all other copies of the history.
    /// </summary>
    private static async Task WaitUntilRepairedAsync(ActionContext context, DamagedFile file)
    {
        await context.FaultsEnded;
        await Retry.UntilSuccessAsync(
            $"The repair of {file.Path}",
            () => IsDamaged() ? throw new TimeoutException("The file is still damaged.") : Task.CompletedTask,
            context.Deadline
        );

        bool IsDamaged() =>
            File.Exists(file.Path) && !File.ReadAllBytes(file.Path).AsSpan().SequenceEqual(file.OriginalContent);
    }

    /// <summary>Returns the offset of the last record of a log segment (see docs/internals/formats.md).</summary>
    /// <remarks>
    /// Damage beyond that record has no effect. Damage within it looks like an interrupted write, which amounts to a
    /// disk that loses flushed data. Ordo's guarantees exclude that.
    /// </remarks>
    private static int FindLastRecord(ReadOnlySpan<byte> segment)
    {
        const int SegmentHeaderBytes = 64;
        const int RecordHeaderBytes = 32;
        var expectedNumber = BinaryPrimitives.ReadInt64LittleEndian(segment[48..]);
        var last = SegmentHeaderBytes;
        for (var offset = last; offset + RecordHeaderBytes <= segment.Length; expectedNumber++)
        {
            var record = segment[offset..];
            var number = BinaryPrimitives.ReadInt64LittleEndian(record[16..]);
            if (!record.StartsWith("OREC"u8) || number != expectedNumber)
            {
                break;
            }

            var paddedLength = (BinaryPrimitives.ReadInt32LittleEndian(record[8..]) + 7) / 8 * 8;
            last = offset;
            offset += RecordHeaderBytes + paddedLength;
        }

        return last;
    }

    private static string? PickSnapshotFile(ActionContext context, Host host) =>
        context.Random.Shuffled(ListFiles(host)).FirstOrDefault(path => Path.GetExtension(path) == SnapshotExtension);

    private static IEnumerable<string> ListFiles(Host host) =>
        Directory
            .GetFiles(host.Disk.DataDirectory, "*", SearchOption.AllDirectories)
            .Where(HoldsData)
            .Order(StringComparer.Ordinal);

    private static bool HoldsData(string path) =>
        new FileInfo(path) is { Exists: true, Length: > 0, Extension: not ".tmp", Name: not "lock" } file
        && !file.Name.StartsWith("spare-", StringComparison.Ordinal)
        && !path.Contains("/history/", StringComparison.Ordinal)
        && !path.Contains("/quarantine-", StringComparison.Ordinal);

    private sealed record DamagedFile(string Path, byte[] OriginalContent);
}
