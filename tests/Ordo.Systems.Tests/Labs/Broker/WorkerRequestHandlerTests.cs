using System.Text;
using Ordo.Systems.Labs.Broker.Core;

namespace Ordo.Systems.Tests.Labs.Broker;

public sealed class WorkerRequestHandlerTests
{
    [Theory]
    [InlineData("isprime 7", "7 is prime")]
    [InlineData("isprime 10", "10 is not prime")]
    [InlineData("isprime 1", "1 is not prime")]
    [InlineData("isprime -7", "-7 is not prime")]
    [InlineData("isprime   11  ", "11 is prime")]
    [InlineData("isprime 9223372036854775783", "9223372036854775783 is prime")]
    [InlineData("isprime 9223372036854775808", "9223372036854775808 is outside the signed 64-bit range")]
    [InlineData("isprime", null)]
    [InlineData("isprime x", null)]
    [InlineData("isprime 7 9", null)]
    [InlineData("isprimeabc", null)]
    [InlineData("gcd 12 18", null)]
    [InlineData("", null)]
    public void Responds_only_to_valid_isprime_requests(string line, string? expected) =>
        Assert.Equal(expected, HandleRequest(line, RequestKeyword.IsPrimeKeyword));

    [Theory]
    [InlineData("gcd 12 18", "gcd for 12 18 is 6")]
    [InlineData("gcd   12   18", "gcd for 12 18 is 6")]
    [InlineData("gcd -12 +018", "gcd for -12 +018 is 6")]
    [InlineData("gcd 0 0", "gcd for 0 0 is 0")]
    [InlineData(
        "gcd 340282366920938463463374607431768211456 1267650600228229401496703205376",
        "gcd for 340282366920938463463374607431768211456 1267650600228229401496703205376 is 1267650600228229401496703205376"
    )]
    [InlineData("gcd 4", null)]
    [InlineData("gcd 1 2 3", null)]
    [InlineData("gcd a b", null)]
    [InlineData("gcdfoo 1 2", null)]
    [InlineData("isprime 7", null)]
    public void Responds_only_to_valid_gcd_requests(string line, string? expected) =>
        Assert.Equal(expected, HandleRequest(line, RequestKeyword.GcdKeyword));

    [Fact]
    public void Ignores_invalid_UTF8_and_oversized_numbers()
    {
        Assert.Null(WorkerRequestHandler.Handle([.. "isprime "u8, 0xff], RequestKeyword.IsPrimeKeyword));
        Assert.Null(HandleRequest($"isprime {new string('7', 5000)}", RequestKeyword.IsPrimeKeyword));
    }

    private static string? HandleRequest(string line, RequestKeyword keyword) =>
        WorkerRequestHandler.Handle(Encoding.UTF8.GetBytes(line), keyword);
}
