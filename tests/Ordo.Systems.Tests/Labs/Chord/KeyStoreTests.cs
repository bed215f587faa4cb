using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>Tests the limits of a node's memory.</summary>
public sealed class KeyStoreTests
{
    [Theory]
    [InlineData(KeyStore.MaxKeys, 0)]
    [InlineData(64, KeyStore.MaxCharacters / 64)]
    public void A_full_store_accepts_a_key_only_after_a_removal(int keyCount, int textLength)
    {
        var store = new KeyStore();
        var save = new Operation(OperationKind.Save, "extra", new string('x', textLength));
        for (var i = 0; i < keyCount; i++)
        {
            Assert.Equal(Outcome.Success, store.Apply(save with { Key = $"{i}" }));
        }

        Assert.Equal(Outcome.NodeFull, store.Apply(save));
        Assert.Equal(Outcome.Success, store.Apply(new Operation(OperationKind.Remove, "0")));
        Assert.Equal(Outcome.Success, store.Apply(save));
    }
}
