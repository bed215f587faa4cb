using System.Buffers.Binary;

namespace Ordo.FaultInjector;

/// <summary>Kills a member, and damages one of its files before it starts again.</summary>
internal static class FileDamage
{
    private const string DamageError = "is damaged";

    public static Task FlipBitAsync(ActionContext context) => DamageAsync(context, "flipped a bit", (file, offset) =>
        {
            file.Position = offset;
            var flipped = file.ReadByte() ^ (1 << context.Random.Next(8));
            file.Position = offset;
            file.WriteByte((byte)flipped);
        });

    public static Task TruncateAsync(ActionContext context) =>
        DamageAsync(context, "truncated", (file, offset) => file.SetLength(offset));

    private static async Task DamageAsync(ActionContext context, string description, Action<FileStream, int> damage)
    {
        var member = context.PickMember();
        var server = member.Host.Server;
        var mustRepairItself = false;
        await ProcessFaults.KillAsync(context, member.Host, async () =>
        {
            var files = Directory
                .GetFiles(member.Host.Disk.DataDirectory, "*", SearchOption.AllDirectories)
                .Where(HoldsData)
                .Order(StringComparer.Ordinal)
                .ToList();
            var path = context.Random.Pick(files);

            // A member repairs its log and its snapshot, but not its identity or its record of the last batch in etcd.
            mustRepairItself = Path.GetFileName(path) is not ("member" or "etcd");
            if (!mustRepairItself)
            {
                server.ExpectedErrors.Add(DamageError);
            }

            var content = await File.ReadAllBytesAsync(path);
            var offset = context.Random.Next(
                Path.GetExtension(path) == ".log" ? FindLastRecord(content) : content.Length
            );
            await using var file = File.Open(path, FileMode.Open);
            damage(file, offset);
            file.Flush(flushToDisk: true);
            context.Record(
                "damaged file",
                $"{member.Host}, {Path.GetFileName(path)}, {description} at byte {offset}",
                context.Now
            );
        });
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

    private static bool HoldsData(string path) =>
        new FileInfo(path) is { Length: > 0, Extension: not ".tmp", Name: not "lock" } file
        && !file.Name.StartsWith("spare-", StringComparison.Ordinal)
        && !path.Contains("/quarantine-", StringComparison.Ordinal);
}
