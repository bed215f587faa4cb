using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection;
using Ordo.Machine;
using Ordo.Node.Wire;
using Ordo.State;
using Ordo.Storage;

namespace Ordo.Node.Tests.Directories;

/// <summary>
/// Directories of three members as the first release left them, on the 19th of December 2026: 2 500 keyed ids of
/// <c>invoices</c>, and <c>tickets</c> from 100 in steps of 10 with one id taken in a session and one with a key, in a
/// snapshot and the log behind it.
/// </summary>
public sealed class OlderDirectoryTests
{
    private static readonly DateTimeOffset AnHourLater = new(2026, 12, 19, 1, 12, 0, TimeSpan.Zero);

    [Fact]
    public void A_cluster_of_the_first_release_goes_on_with_its_ids_keys_and_sessions()
    {
        var disks = Load();
        var identity = RosterCodec.TryRead(SmallFile.TryLoad(disks[new MemberId(1)], "member")!)!;
        Assert.True(identity.Started);
        Assert.Empty(identity.Starts);

        var trio = new Trio(
            identity.Roster!.Cluster,
            disks,
            AnHourLater - DateTimeOffset.FromUnixTimeMilliseconds(Trio.Today)
        );
        trio.RunUntil(() => !trio.Leader.IsNone);
        Assert.Equal((2500, true), Asked(trio, new NextCommand("invoices", Key: "order-2500")));
        Assert.Equal((7, true), Asked(trio, new NextCommand("invoices", Key: "order-7")));
        Assert.Equal((2501, false), Asked(trio, new NextCommand("invoices", Key: "order-2501")));
        Assert.Equal((100, true), Asked(trio, new NextCommand("tickets"), new SessionPlace(2, 1, 1)));
        Assert.Equal((110, true), Asked(trio, new NextCommand("tickets", Key: "last")));
        Assert.Equal((120, false), Asked(trio, new NextCommand("tickets")));
        trio.RunFor(1000); // By now everybody has compared its state with the others'.
        Assert.Single(disks.Keys.Select(id => trio[id].State.Hash).Distinct());
    }

    private static (long First, bool Repeated) Asked(Trio trio, NextCommand command, SessionPlace? session = null)
    {
        var caller = trio.Submit(trio.Leader, command, session);
        trio.RunUntil(() => caller.Result is not null);
        return (caller.Result!.Value.First, caller.Result!.Value.Repeated);
    }

    private static Dictionary<MemberId, MemoryDisk> Load()
    {
        var disks = Enumerable.Range(1, 3).ToDictionary(id => new MemberId(id), _ => new MemoryDisk());
        using var packed = Assembly.GetExecutingAssembly().GetManifestResourceStream("first-release.tar.br")!;
        using var archive = new TarReader(new BrotliStream(packed, CompressionMode.Decompress));
        while (archive.GetNextEntry(copyData: true) is { } entry)
        {
            if (entry.DataStream is { } data && entry.Name.Split('/') is [var member, var name])
            {
                var content = new MemoryStream();
                data.CopyTo(content);
                disks[
                    new MemberId(
                        int.Parse(member["member-".Length..], System.Globalization.CultureInfo.InvariantCulture)
                    )
                ]
                    .Plant(name, content.ToArray());
            }
        }

        return disks;
    }
}
