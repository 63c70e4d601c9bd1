/** A microservice gets an event and answers a request, over new topics. Argument: the broker. */

import { Controller, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ClientKafka, EventPattern, MessagePattern, Transport } from '@nestjs/microservices';
import { firstValueFrom } from 'rxjs';

@Controller()
class ShopController {
  @EventPattern('user.created')
  greet(user: { name: string }): void {
    console.log(`received user ${user.name}`);
  }

  @MessagePattern('math.sum')
  sum({ numbers }: { numbers: number[] }): number {
    return numbers.reduce((sum, number) => sum + number);
  }
}

@Module({ controllers: [ShopController] })
class ShopModule {}

const options = { client: { brokers: [process.argv[2]] } };
const service = await NestFactory.createMicroservice(ShopModule, { transport: Transport.KAFKA, options });
await service.listen();

const client = new ClientKafka(options);
client.subscribeToResponseOf('math.sum');
await client.connect();
await firstValueFrom(client.emit('user.created', { name: 'alice' }));
console.log(`received sum ${await firstValueFrom(client.send('math.sum', { numbers: [1, 2, 3] }))}`);
