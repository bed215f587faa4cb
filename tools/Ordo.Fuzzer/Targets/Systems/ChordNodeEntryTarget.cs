using System.Text;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Checks that a table entry of the Chord registry has a stable text.</summary>
internal sealed class ChordNodeEntryTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        FuzzInput.FromTexts("(24, 127.0.0.1:5001)", "(0, [::1]:1)", "(7, node.example:80)");

    protected override bool Execute(byte[] input) =>
        CheckStableEncoding(
            input,
            bytes => NodeEntry.TryParse(Encoding.UTF8.GetString(bytes), out var entry) ? entry : null,
            entry => Encoding.UTF8.GetBytes(entry.ToString())
        );
}
