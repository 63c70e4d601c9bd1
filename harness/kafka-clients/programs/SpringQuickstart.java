import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.*;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Sends three records to a new topic, and prints them. It runs until it is terminated. */
@EnableAutoConfiguration
public class SpringQuickstart {
  public static void main(String[] args) {
    SpringApplication.run(SpringQuickstart.class, args);
  }

  @KafkaListener(id = "spring", topics = "spring")
  public void listen(ConsumerRecord<String, String> record) {
    System.out.println("received " + record.offset() + " " + record.value());
  }

  @Bean
  public ApplicationRunner runner(KafkaTemplate<String, String> template) {
    return args -> List.of("one", "two", "three").forEach(value -> template.send("spring", value));
  }
}
