using Ordo.Systems.Labs.Transfer.Core;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Checks that Transfer's messages survive a round trip, and that file names stay in the directory.</summary>
internal sealed class StopAndWaitTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        FuzzInput.FromTexts("s | 0 | ../a | b.txt | 0100", "d | 1 | data", "a | 1 | 512 | 8", "a | 1 | got 3", "a | 2");

    protected override bool Execute(byte[] input)
    {
        if (MessageCodec.Decode(input) is not { } message)
        {
            return false;
        }

        var encoded = MessageCodec.Encode(message);
        Check(
            MessageCodec.Decode(encoded) is { } copy && MessageCodec.Encode(copy).SequenceEqual(encoded),
            "The message changed."
        );
        if (message is StartMessage start && FileNames.Validate(start.FileName) is null)
        {
            var directory = Path.GetFullPath("inbox");
            var path = Path.GetFullPath(FileNames.StripDirectories(start.FileName), directory);
            Check(Path.GetDirectoryName(path) == directory, "The file is outside the directory.");
        }

        return true;
    }
}
