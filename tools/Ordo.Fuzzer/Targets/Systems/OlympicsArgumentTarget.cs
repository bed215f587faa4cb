using System.Text;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Checks that the arguments in a request path of Olympics are rejected or usable.</summary>
internal sealed class OlympicsArgumentTarget : FuzzTarget
{
    private const int Limit = 1000;

    public override IEnumerable<byte[]> CreateSeeds() => FuzzInput.FromTexts("7/1.5e2/127.0.0.1:80", "0/0/[::1]:80");

    protected override bool Execute(byte[] input)
    {
        if (Encoding.UTF8.GetString(input).Split('/') is not [var integer, var fraction, var address])
        {
            return false;
        }

        try
        {
            Check(UrlPathArguments.ParseInteger(integer, Limit) is >= 0 and <= Limit, "An integer is out of range.");
            Check(UrlPathArguments.ParseDouble(fraction, 0, Limit) is >= 0 and < Limit, "A number is out of range.");
            address = UrlPathArguments.ParseAddress(address);
        }
        catch (RequestFailedException)
        {
            return false;
        }

        Check(UrlPathArguments.ParseAddress(address) == address, $"The address {address} is not canonical.");
        Check(Uri.TryCreate($"http://{address}/", UriKind.Absolute, out _), $"The address {address} has no URL.");
        return true;
    }
}
