using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.RegistryMode;

namespace Ordo.Chord.Tests.Node;

public sealed class RescueFileTests
{
    [Fact]
    public void Each_reason_is_reported_once()
    {
        using var folder = new TemporaryFolder();
        var space = new IdSpace(5, KeyHashAlgorithm.Adler32);
        var warnings = new List<string>();
        var file = new RescueFile(folder["rescued"], space, warnings.Add);
        var entry = new StoreEntry(new EntryName(space.HashKey("a"), "a"), "text", new EntryVersion(1, 1), []);

        file.Append([entry], RescueReason.Unacknowledged);
        file.Append([entry], RescueReason.Unacknowledged);
        file.Append([entry], RescueReason.Unaccepted);

        Assert.Collection(
            warnings,
            first => Assert.Contains("'unacknowledged'", first, StringComparison.Ordinal),
            second => Assert.Contains("'unaccepted'", second, StringComparison.Ordinal)
        );
    }
}
