using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Json;

namespace LockService.Api.Hosting;

/// <summary>Gives the framework's JSON serializer the settings of <see cref="ContractJson"/>.</summary>
internal static class JsonSetup
{
    internal static void AddContractJson(this WebApplicationBuilder builder) =>
        builder.Services.Configure<JsonOptions>(json =>
        {
            JsonSerializerOptions contract = ContractJson.Options;
            json.SerializerOptions.TypeInfoResolverChain.Insert(0, contract.TypeInfoResolver!);
            foreach (JsonConverter converter in contract.Converters)
            {
                json.SerializerOptions.Converters.Add(converter);
            }

            json.SerializerOptions.Encoder = contract.Encoder;
            json.SerializerOptions.NumberHandling = contract.NumberHandling;
            json.SerializerOptions.DefaultIgnoreCondition = contract.DefaultIgnoreCondition;
            json.SerializerOptions.RespectNullableAnnotations = true;
        });
}
