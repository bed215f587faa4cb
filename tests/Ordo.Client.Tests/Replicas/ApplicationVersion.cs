namespace Ordo.Client.Tests.Replicas;

/// <summary>A value as one version of an application declares it. It serves as a state and as a command.</summary>
internal abstract class ApplicationVersion
{
    public abstract byte[] Write(bool isCommand);

    /// <summary>Reads the data of another version, and asserts that the result equals this version's value.</summary>
    public abstract void AssertReads(byte[] data, bool isCommand);

    public static ApplicationVersion With<T>(T value) => new Typed<T>(new Holder<T> { Value = value });

    private sealed class Typed<T>(Holder<T> holder) : ApplicationVersion
    {
        public override byte[] Write(bool isCommand) =>
            isCommand ? CreateDispatcher().SerializeCommand(holder) : CreateCodec().EncodeVerified(holder, []);

        public override void AssertReads(byte[] data, bool isCommand)
        {
            var copy = isCommand ? CreateDispatcher().DeserializeCommand(data) : CreateCodec().Decode(data).State;
            Assert.Null(ObjectGraphComparer.FindStateDifference(holder, copy));
        }

        private static CheckpointCodec<Holder<T>> CreateCodec() => new(serializer: null);

        private static CommandDispatcher<Holder<T>> CreateDispatcher() =>
            CommandDispatcher<Holder<T>>.Create(new ReplicaOptions().JsonOptions);
    }
}

internal sealed class Holder<T> : IReplicatedState<Holder<T>, int>
{
    public T Value { get; init; } = default!;

    public int Apply(Holder<T> command) => 0;
}
