using System.ComponentModel;
using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>Who has come to a barrier, and for how many others it waits.</summary>
public sealed record ArriveRequest : IWaitingRequest
{
    /// <summary>The most participants of one generation.</summary>
    public const long MaxParties = 1_000;

    /// <summary>The most bytes that a participant's data may have as JSON in UTF-8.</summary>
    public const int MaxDataBytes = 4 * 1024;

    /// <summary>The most bytes that the data of all participants may have, if each brings as much as it may.</summary>
    public const int MaxDataBytesTogether = 128 * 1024;

    /// <summary>Who has come. A participant that comes twice in one generation counts once.</summary>
    [Required, StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string Participant { get; set; } = "";

    /// <summary>How many participants make a generation, this one included; the same for all of them.</summary>
    [Required, Range(1, MaxParties)]
    public long? Parties { get; set; }

    /// <summary>How long to wait for the others. Advised: 50 s or less behind proxies.</summary>
    [Range(0, LeaseLimits.MaxWaitMs), DefaultValue(60_000L)]
    public long WaitMs { get; set; } = 60_000;

    /// <summary>What the others see of the participant: any JSON value of at most 4 KiB, and at most 128 KiB for all `parties` together.</summary>
    public JsonText Data { get; set; }

    /// <inheritdoc/>
    public void Check(RequestErrors errors)
    {
        if (!ResourceNames.IsValid(Participant))
        {
            errors.Add("participant", Participant.Length == 0 ? "is required." : ResourceNames.Rule);
        }

        errors.RequireRange("waitMs", WaitMs, 0, LeaseLimits.MaxWaitMs);
        if (Parties is not { } parties)
        {
            errors.Add("parties", "is required.");
            return;
        }

        errors.RequireRange("parties", parties, 1, MaxParties);
        long most = Math.Min(MaxDataBytes, MaxDataBytesTogether / Math.Clamp(parties, 1, MaxParties));
        if (Data.Utf8.Length > most)
        {
            errors.Add(
                "data",
                FormattableString.Invariant(
                    $"must have at most {most} bytes as JSON in UTF-8 for {parties} parties, but has {Data.Utf8.Length}."
                )
            );
        }
    }
}
