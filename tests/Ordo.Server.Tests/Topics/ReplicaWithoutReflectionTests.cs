using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Client;
using Ordo.Testing;

namespace Ordo.Server.Tests.Topics;

/// <summary>Tests the form of a replica that trimmed applications use.</summary>
[Kind(TestKind.RealTime)]
public sealed partial class ReplicaWithoutReflectionTests
{
    private static readonly OrdoTestOptions Options = new() { Timeout = TimeSpan.FromMinutes(1) };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Checkpoint_restores_the_state_and_the_results()
    {
        await using var member = await OrdoTestMember.StartAsync(Options);
        await using var first = await JoinAsync(member);
        await first.SubmitAsync(new Deposit(5), "first", Cancellation);
        await first.SubmitAsync(new Deposit(2), Cancellation);
        await Eventually.TrueAsync("a checkpoint is saved", async () =>
            await first.Topic.GetCheckpointAsync(cancellationToken: Cancellation) is not null
        );

        await using var second = await JoinAsync(member);

        Assert.Equal(5, await second.SubmitAsync(new Deposit(5), "first", Cancellation));
        Assert.Equal(7, second.Read(account => account.Balance));
    }

    [Fact]
    public async Task Detects_data_that_is_saved_but_not_restored()
    {
        await using var member = await OrdoTestMember.StartAsync(Options);
        await using var replica = await JoinAsync(member);

        await Assert.ThrowsAsync<ArgumentException>(() =>
            replica.SubmitAsync(new Deposit(1) { Notes = { "lost" } }, Cancellation)
        );
        var failure = await Assert.ThrowsAnyAsync<OrdoException>(() =>
            replica.SubmitAsync(new Deposit(-1), Cancellation)
        );
        Assert.Contains("different bytes", failure.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Result_is_never_replaced_by_an_incomplete_copy()
    {
        await using var member = await OrdoTestMember.StartAsync(Options);
        var topic = member.Client.GetTopic("accounts");
        await using var replica = await topic.JoinAsync(
            new AccountOpenerSerializer(),
            AccountJson.Default.Deposit,
            AccountJson.Default.Account,
            cancellationToken: Cancellation
        );

        var first = await replica.SubmitAsync(new Deposit(-1), "key", Cancellation);
        var retried = await replica.SubmitAsync(new Deposit(-1), "key", Cancellation);

        Assert.True(first.WasOverdrawn);
        Assert.True(retried.WasOverdrawn);
    }

    [Theory]
    [InlineData(false, JsonUnmappedMemberHandling.Disallow)]
    [InlineData(true, JsonUnmappedMemberHandling.Skip)]
    public void Rejects_JSON_settings_that_lose_data(bool includeFields, JsonUnmappedMemberHandling unmapped)
    {
        var lossy = new AccountJson(
            new JsonSerializerOptions { IncludeFields = includeFields, UnmappedMemberHandling = unmapped }
        );
        var services = new ServiceCollection();

        Assert.Throws<ArgumentException>("commandType", () =>
            services.AddOrdoReplica("a", new Serializer(), lossy.Deposit, AccountJson.Default.Int32)
        );
        Assert.Throws<ArgumentException>("resultType", () =>
            services.AddOrdoReplica("a", new Serializer(), AccountJson.Default.Deposit, lossy.Int32)
        );
    }

    [Fact]
    public void State_cannot_be_registered_for_two_topics()
    {
        var services = new ServiceCollection().AddOrdoReplica(
            "a",
            new Serializer(),
            AccountJson.Default.Deposit,
            AccountJson.Default.Int32
        );
        Assert.Throws<InvalidOperationException>(() => services.AddOrdoReplica<Account>("b"));
    }

    private static Task<IReplica<Account>> JoinAsync(OrdoTestMember member) =>
        member
            .Client.GetTopic("account")
            .JoinAsync(
                new Serializer(),
                AccountJson.Default.Deposit,
                AccountJson.Default.Int32,
                cancellationToken: Cancellation
            );

    private sealed record Deposit(int Amount)
    {
        /// <summary>JSON does not restore this property, because it has no setter.</summary>
        public List<string> Notes { get; } = [];
    }

    private sealed class Account : IReplicatedState<Deposit, int>
    {
        public int Balance { get; set; }

        /// <summary>JSON does not restore this property, because its setter is private.</summary>
        public bool WasOverdrawn { get; private set; }

        public int Apply(Deposit command)
        {
            Balance += command.Amount;
            WasOverdrawn |= Balance < 0;
            return Balance;
        }
    }

    private sealed class Serializer : IReplicaSerializer<Account>
    {
        public byte[] Serialize(Account state) =>
            JsonSerializer.SerializeToUtf8Bytes(state, AccountJson.Default.Account);

        public Account Deserialize(ReadOnlyMemory<byte> data) =>
            JsonSerializer.Deserialize(data.Span, AccountJson.Default.Account)!;
    }

    /// <summary>A state whose result does not survive a JSON round trip.</summary>
    private sealed class AccountOpener : IReplicatedState<Deposit, Account>
    {
        public Account Apply(Deposit command)
        {
            var account = new Account();
            account.Apply(command);
            return account;
        }
    }

    private sealed class AccountOpenerSerializer : IReplicaSerializer<AccountOpener>
    {
        public byte[] Serialize(AccountOpener state) => [];

        public AccountOpener Deserialize(ReadOnlyMemory<byte> data) => new();
    }

    [JsonSourceGenerationOptions(IncludeFields = true, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
    [JsonSerializable(typeof(Account))]
    [JsonSerializable(typeof(Deposit))]
    private sealed partial class AccountJson : JsonSerializerContext;
}
