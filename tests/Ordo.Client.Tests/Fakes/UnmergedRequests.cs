namespace Ordo.Client.Tests.Fakes;

internal static class UnmergedRequests
{
    /// <summary>Requests an ID in an item of its own. The client never merges a request with a key and a fence.</summary>
    public static Task<long> NextUnmergedAsync(this ISequence sequence) =>
        sequence.WithFence(new LockFence("job", 1)).NextAsync($"{Guid.NewGuid()}").AsTask();
}
