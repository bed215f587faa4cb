using System.Text;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>Draws the README's picture of the document's ring from a real ring and a real finger table.</summary>
public sealed class RingPictureTests
{
    [Fact]
    public void Picture_in_the_README_is_current()
    {
        var empty = new Ring(new IdSpace(Bits: 5), Members: []);
        var ring = Enumerable
            .Range(1, 6)
            .Aggregate(empty, (ring, number) => ring.With(Address.ForNode(number), number));
        var table = new FingerTable(ring, ring.GetOwner(24));
        var svg = new StringBuilder(
            """
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 440 400" width="440" font-family="Arial, sans-serif" font-size="12" text-anchor="middle">
            <marker id="head" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="8" markerHeight="8" orient="auto"><path d="M0 0L8 4L0 8z" fill="#2457d6"/></marker>
            <rect width="440" height="400" fill="#fff"/><circle cx="220" cy="200" r="165" fill="none" stroke="#c3cad6" stroke-width="2"/>

            """
        );
        foreach (var finger in table.Fingers)
        {
            var pull = Locate(table.Self.Id + (ring.Ids.GetDistance(table.Self.Id, finger.Id) / 2.0), radius: 70);
            var path = $"M{Locate(table.Self.Id, 152)}Q{pull} {Locate(finger.Id, 152)}";
            svg.Append($"""<path d="{path}" fill="none" stroke="#2457d6" marker-end="url(#head)"/>""").Append('\n');
        }

        foreach (var id in Enumerable.Range(0, (int)ring.Ids.Size))
        {
            var mark =
                ring.GetOwner(id).Id == id
                    ? $"""<circle r="13" fill="#dfe8fd" stroke="#1c2330"/><text y="4">{id}</text>"""
                    : $"""<circle r="{(table.Owns(id) ? 4 : 2)}" fill="{(table.Owns(id) ? "#14783c" : "#667085")}"/>""";
            svg.Append($"""<g transform="translate({Locate(id, 165)})">{mark}</g>""");
        }

        var key = ring.Ids.GetKeyId("Kazan");
        svg.Append($"""<text transform="translate({Locate(key, 202)})" fill="#14783c">Kazan: {key}</text></svg>""");
        GeneratedFile.AssertUpToDate("systems/Labs/Chord/ring.svg", $"{svg}\n");

        // The ID 0 is at the top, and the IDs increase clockwise.
        string Locate(double id, int radius)
        {
            var (sin, cos) = double.SinCosPi(2 * id / ring.Ids.Size);
            return $"{Math.Round(220 + (radius * sin))} {Math.Round(200 - (radius * cos))}";
        }
    }
}
