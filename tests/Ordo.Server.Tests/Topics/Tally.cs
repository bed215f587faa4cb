using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Client;

namespace Ordo.Server.Tests.Topics;

/// <summary>A replicated state with a private field and properties that have no setters.</summary>
internal sealed class Tally : IReplicatedState<int, int>
{
    [JsonInclude]
    private int _sum;

    public HashSet<int> Values { get; } = [];

    public int Sum => _sum;

    public int Apply(int command)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(command);
        Values.Add(command);
        return _sum += command;
    }

    /// <summary>A serializer that omits the private field.</summary>
    internal sealed class LossySerializer : IReplicaSerializer<Tally>
    {
        public byte[] Serialize(Tally state) => JsonSerializer.SerializeToUtf8Bytes(state.Values);

        public Tally Deserialize(ReadOnlyMemory<byte> data)
        {
            var state = new Tally();
            state.Values.UnionWith(JsonSerializer.Deserialize<int[]>(data.Span)!);
            return state;
        }
    }
}
