namespace Ordo.FaultInjector;

/// <summary>Kills a member, and damages one of its files before it starts again.</summary>
internal static class FileDamage
{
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
                .GetFiles(member.Host.Disk.DataDirectory)
                .Where(HoldsData)
                .Order(StringComparer.Ordinal)
                .ToList();
            var path = context.Random.Pick(files);

            // Only Raft repairs a member, and only if the member can still read its identity.
            mustRepairItself = context.Cluster.Backend == Backend.Raft && Path.GetFileName(path) != "member";
            server.MayExitWithError |= !mustRepairItself;

            // A log segment ends with zeros that have never been used.
            var usedLength = (await File.ReadAllBytesAsync(path)).AsSpan().TrimEnd((byte)0).Length;
            var offset = context.Random.Next(usedLength);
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
        var restartTime = context.Now;
        await Retry.UntilSuccessAsync(
            $"Starting the damaged {member.Host}",
            () => HasRefused() ? Task.CompletedTask : context.Run.Probe.CheckReadyAsync(member.Host),
            context.Deadline
        );
        if (HasRefused())
        {
            await Membership.ReplaceAsync(context, member);
        }

        bool HasRefused() => server.LastExitTime > restartTime;
    }

    private static bool HoldsData(string path) =>
        new FileInfo(path) is { Length: > 0, Extension: not ".tmp", Name: not "lock" } file
        && !file.Name.StartsWith("spare-", StringComparison.Ordinal);
}
